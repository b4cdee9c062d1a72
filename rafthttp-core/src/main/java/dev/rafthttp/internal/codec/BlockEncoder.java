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
 * Wraps the bytes of one stream in blocks with checksums, compression or both. See "Blocks" in
 * docs/reference/protocol.md. Not thread-safe.
 */
public final class BlockEncoder implements AutoCloseable {
    /** The number of bytes that a block with a checksum adds to its payload. */
    public static final int OVERHEAD_BYTES = BlockHeader.BYTES + BlockHeader.CHECKSUM_BYTES;

    private final @Nullable CRC32C checksum;
    private final Compression.@Nullable Compressor compressor;
    private final BlockBuffer buffer;

    public BlockEncoder(boolean hasChecksums, Optional<Compression> compression, MemoryBudget budget) {
        buffer = new BlockBuffer(budget);
        checksum = hasChecksums ? new CRC32C() : null;
        compressor = compression.map(Compression::newCompressor).orElse(null);
    }

    /** Returns whether a block is too large to compress on a latency-sensitive thread. */
    public static boolean isLarge(int bytes) {
        return bytes > BlockHeader.SMALL_FRAME_BYTES;
    }

    /**
     * Encodes the next block. The returned buffer is valid until the next call.
     *
     * @param frames 1 byte to 128 KiB; fully consumed
     * @param compresses whether to compress this block; requires a compressed stream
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
            // WIRE: the checksum is cumulative, so it also detects missing and duplicated blocks.
            checksum.update(block.slice(0, block.position()));
            block.putInt((int) checksum.getValue());
        }
        return block.flip();
    }

    /** Recycles the buffer of the last block. Call after the block has been written successfully. */
    public void written() {
        buffer.release();
    }

    /**
     * Returns the buffer's memory to the budget. Unlike {@link #close}, this may be called by any thread at any time.
     */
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
