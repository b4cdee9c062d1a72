package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.internal.codec.BlockEncoder;
import dev.rafthttp.internal.codec.CompressionPolicy;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.snapshot.UploadDigest;
import dev.rafthttp.internal.snapshot.send.BodyWriter.Chunk;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the content of one upload part, hashes it and wraps it in blocks. Thread-safe; the tasks of the {@link
 * SourceReader} own the state.
 */
final class PartEncoder implements BodyWriter.Source {

    private final PeerEnvironment environment;
    private final SnapshotDelivery delivery;
    private final SnapshotContent content;
    private final long end;
    private final ByteBuffer buffer;
    private final UploadDigest digest;
    private final BlockEncoder blocks;
    private final @Nullable CompressionPolicy policy;
    private volatile boolean isClosed;

    /**
     * @param end the offset in the content at which the part ends
     * @param digest updated with the part's content
     */
    PartEncoder(
            PeerEnvironment environment,
            SnapshotDelivery delivery,
            SnapshotContent content,
            long end,
            int blockBytes,
            UploadDigest digest,
            Optional<Compression> compression) {
        this.environment = environment;
        this.delivery = delivery;
        this.content = content;
        this.end = end;
        this.digest = digest;
        buffer = ByteBuffer.allocate(blockBytes);
        blocks = new BlockEncoder(true, compression, environment.memory());
        policy = compression.isPresent() ? new CompressionPolicy(now()) : null;
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }

    /** Returns the length of the part's body, or -1 if it depends on the compression. */
    long encodedLength(long bytes) {
        long blockCount = (bytes + buffer.capacity() - 1) / buffer.capacity();
        return policy == null ? bytes + blockCount * BlockEncoder.OVERHEAD_BYTES : -1;
    }

    @Override
    public void read(long position, Consumer<Chunk> then) {
        content.data().execute(() -> {
            if (!isClosed) {
                ByteBuffer plain = content.read(position, end, buffer);
                then.accept(new Chunk(encode(plain.duplicate()), plain.limit()));
            }
        });
    }

    private ByteBuffer encode(ByteBuffer plain) throws IOException {
        digest.update(plain);
        if (policy == null) {
            return blocks.encode(plain, false);
        }
        int bytes = plain.remaining();
        long start = now();
        boolean compresses = policy.compresses(bytes, start);
        ByteBuffer block = blocks.encode(plain, compresses);
        if (compresses) {
            policy.compressed(bytes, block.remaining(), start, now());
        }
        delivery.compressed(bytes, block.remaining());
        return block;
    }

    @Override
    public void writing(int bodyBytes, long contentBytes) {
        delivery.wrote(bodyBytes);
        delivery.meter().add(contentBytes);
    }

    @Override
    public void close() {
        isClosed = true;
        content.data().execute(() -> {
            blocks.abandon();
            blocks.close();
        });
    }
}
