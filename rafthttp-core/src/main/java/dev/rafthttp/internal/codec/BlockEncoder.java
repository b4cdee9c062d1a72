package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.codec.BlockHeader.Kind;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the bytes of one stream into blocks, with checksums, compression or both; "Blocks" in docs/reference/protocol.md. One thread
 * at a time.
 */
public final class BlockEncoder implements AutoCloseable {
    private final @Nullable CRC32C checksum;
    private final Compression.@Nullable Compressor compressor;
    private final BlockBuffer buffer;

    public BlockEncoder(boolean hasChecksums, Optional<Compression> compression, MemoryBudget budget) {
        buffer = new BlockBuffer(budget);
        checksum = hasChecksums ? new CRC32C() : null;
        compressor = compression.map(Compression::newCompressor).orElse(null);
    }

    /** Whether so many bytes take too long to compress for a thread that has other duties. */
    public static boolean isLarge(int bytes) {
        return bytes > BlockHeader.SMALL_FRAME_BYTES;
    }

    /**
     * Makes the next block, which is valid until the next call.
     *
     * @param frames 1 byte to 128 KiB, which are all consumed
     * @param compresses only if the stream has compression
     * @throws IOException if the compressor fails
     */
    public ByteBuffer encode(ByteBuffer frames, boolean compresses) throws IOException {
        int bytes = frames.remaining();
        ByteBuffer block = buffer.acquire(
                        BlockHeader.BYTES + Compression.maxCompressedBytes(bytes) + BlockHeader.CHECKSUM_BYTES)
                .position(BlockHeader.BYTES);
        Kind kind = Kind.PLAIN;
        if (compresses) {
            kind = isLarge(bytes) ? Kind.COMPRESSED_LARGE : Kind.COMPRESSED_SMALL;
            Objects.requireNonNull(compressor).compress(frames, block, false);
        } else {
            block.put(frames);
        }
        BlockHeader.put(block, kind, block.position() - BlockHeader.BYTES);
        if (checksum != null) {
            // WIRE: it is never reset, so that a block which is missing or repeated is noticed too.
            checksum.update(block.slice(0, block.position()));
            block.putInt((int) checksum.getValue());
        }
        return block.flip();
    }

    /** Recycles the last block, after it has been written successfully. */
    public void written() {
        buffer.release();
    }

    /** Releases the memory charge. Unlike {@link #close}, this may be called by any thread at any time. */
    public void abandon() {
        buffer.close();
    }

    /** Frees the compressor. Call once. */
    @Override
    public void close() {
        if (compressor != null) {
            compressor.close();
        }
    }
}
