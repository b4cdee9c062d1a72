package dev.rafthttp.internal.snapshot;

import dev.rafthttp.internal.codec.CompressionPolicy;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Compresses each part of an upload independently, so that the upload can resume at any part. Confined to the upload's
 * executor.
 */
final class PartCompressor implements AutoCloseable {
    private final Compression.Compressor compressor;
    private final CompressionPolicy policy;
    private final Clock clock;

    PartCompressor(Compression compression, Clock clock) {
        this.clock = clock;
        policy = new CompressionPolicy(clock.nanoTime());
        compressor = compression.newCompressor();
    }

    /** Creates a part. The content is compressed if the policy allows it and the result is smaller. */
    Part partOf(String id, long offset, List<ByteBuffer> pieces) {
        int bytes = pieces.stream().mapToInt(ByteBuffer::remaining).sum();
        long start = clock.nanoTime();
        if (policy.compresses(bytes, start)) {
            ByteBuffer output = compress(pieces);
            policy.compressed(bytes, output.remaining(), start, clock.nanoTime());
            if (output.remaining() < bytes) {
                return Part.of(
                                id,
                                offset,
                                List.of(ByteBuffer.allocate(output.remaining())
                                        .put(output)
                                        .flip()))
                        .compressed();
            }
        }
        return Part.of(id, offset, pieces);
    }

    private ByteBuffer compress(List<ByteBuffer> pieces) {
        ByteBuffer output = ByteBuffer.allocate(pieces.stream()
                .mapToInt(piece -> Compression.maxCompressedBytes(piece.remaining()))
                .sum());
        try {
            for (int i = 0; i < pieces.size(); i++) {
                compressor.compress(pieces.get(i).duplicate(), output, i == pieces.size() - 1);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot compress snapshot part", e);
        }
        return output.flip();
    }

    /**
     * Returns the uncompressed content of a part. The buffer is not charged to the budget, because a member
     * decompresses one part at a time.
     *
     * @param limit the maximum uncompressed size
     * @throws SnapshotRejectedException if a compressed part is corrupt or exceeds the limit
     */
    static List<ByteBuffer> contentOf(Part part, Optional<Compression> compression, int limit)
            throws SnapshotRejectedException {
        if (!part.isCompressed()) {
            return part.body();
        }
        // Allocate one extra byte to detect output that exceeds the limit.
        ByteBuffer output = ByteBuffer.allocate(limit + 1);
        try (Compression.Decompressor decompressor = compression
                .orElseThrow(() -> new IOException("compression is disabled"))
                .newDecompressor()) {
            for (ByteBuffer piece : part.body()) {
                decompressor.decompress(piece.duplicate(), output);
            }
            if (!output.hasRemaining()) {
                throw new IOException("output exceeds the limit of " + limit + " bytes");
            }
        } catch (IOException e) {
            throw new SnapshotRejectedException(
                    RejectionReason.INVALID_UPLOAD,
                    "cannot decompress part at offset " + part.offset() + ": " + e.getMessage());
        }
        return List.of(output.flip());
    }

    @Override
    public void close() {
        compressor.close();
    }
}
