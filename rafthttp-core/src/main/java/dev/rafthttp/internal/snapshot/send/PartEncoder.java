package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.internal.codec.BlockEncoder;
import dev.rafthttp.internal.codec.CompressionPolicy;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.snapshot.UploadDigest;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Hashes the content of one upload part and wraps it in blocks. Confined to the tasks of the {@link SourceReader}. */
final class PartEncoder {

    private final PeerEnvironment environment;
    private final SnapshotDelivery delivery;
    private final UploadDigest digest;
    private final BlockEncoder blocks;
    private final @Nullable CompressionPolicy policy;

    /** @param digest updated with the part's content */
    PartEncoder(
            PeerEnvironment environment,
            SnapshotDelivery delivery,
            UploadDigest digest,
            Optional<Compression> compression) {
        this.environment = environment;
        this.delivery = delivery;
        this.digest = digest;
        blocks = new BlockEncoder(true, compression, environment.memory());
        policy = compression.isPresent() ? new CompressionPolicy(now()) : null;
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }

    /** Returns the length of the part's body, or -1 if it depends on the compression. */
    long encodedLength(long bytes, int blockBytes) {
        return policy == null ? bytes + (bytes + blockBytes - 1) / blockBytes * BlockEncoder.OVERHEAD_BYTES : -1;
    }

    /** Returns the next block, which is valid until the next call. */
    ByteBuffer encode(ByteBuffer content) throws IOException {
        digest.update(content);
        if (policy == null) {
            return blocks.encode(content, false);
        }
        int bytes = content.remaining();
        long start = now();
        boolean compresses = policy.compresses(bytes, start);
        ByteBuffer block = blocks.encode(content, compresses);
        if (compresses) {
            policy.compressed(bytes, block.remaining(), start, now());
        }
        delivery.compressed(bytes, block.remaining());
        return block;
    }

    void close() {
        blocks.abandon();
        blocks.close();
    }
}
