package dev.rafthttp.internal.snapshot;

import dev.rafthttp.internal.codec.CompressionPolicy;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Compresses the parts of one upload, each by itself, so that the upload can go on at any of them. Belongs to the
 * upload's owner.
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

    /** A part with these bytes; compressed only if that pays. */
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
            throw new UncheckedIOException(e);
        }
        return output.flip();
    }

    /**
     * The content of a part. Its buffer is not charged to a budget, because a member decompresses one part at a time.
     *
     * @param limit the most bytes that it may have
     * @throws SnapshotRejectedException if it is compressed, and corrupt or above the limit
     */
    static List<ByteBuffer> contentOf(Part part, Optional<Compression> compression, int limit)
            throws SnapshotRejectedException {
        if (!part.isCompressed()) {
            return part.body();
        }
        // One byte more shows that the limit is exceeded.
        ByteBuffer output = ByteBuffer.allocate(limit + 1);
        try (Compression.Decompressor decompressor = compression
                .orElseThrow(() -> new IOException("this member has no compression"))
                .newDecompressor()) {
            for (ByteBuffer piece : part.body()) {
                decompressor.decompress(piece.duplicate(), output);
            }
            if (!output.hasRemaining()) {
                throw new IOException("it has more than the limit of " + limit + " bytes");
            }
        } catch (IOException e) {
            throw new SnapshotRejectedException(
                    Refusal.INVALID_UPLOAD,
                    "the part at byte " + part.offset() + " cannot be decompressed: " + e.getMessage());
        }
        return List.of(output.flip());
    }

    @Override
    public void close() {
        compressor.close();
    }
}
