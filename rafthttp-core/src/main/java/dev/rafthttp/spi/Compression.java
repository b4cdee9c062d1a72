package dev.rafthttp.spi;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A compression algorithm for streams and snapshots. The {@code rafthttp-zstd} module implements Zstandard, the
 * algorithm that the protocol defines.
 *
 * <p>Implementations must be thread-safe. Each compressor and decompressor is used by one thread at a time, without a
 * lock, and is never closed during a call.
 *
 * <p>Buffers may be direct or on the heap, and input buffers may be read-only. Each call must advance the positions of
 * both buffers. An exception fails only its stream or snapshot, except one from {@code close}, which is only logged.
 */
public interface Compression {
    /** Returns the lowercase HTTP token that identifies the algorithm during negotiation. Called once. */
    String name();

    /** Creates a compressor for one stream. */
    Compressor newCompressor();

    /** Creates a decompressor for one stream. Its memory use must be bounded regardless of the input. */
    Decompressor newDecompressor();

    /** Returns the size of the output buffer that a compressor needs for an input of the given size. */
    static int maxCompressedBytes(int inputBytes) {
        return inputBytes + inputBytes / 64 + 128;
    }

    /** Compresses consecutive blocks, using earlier blocks as context. */
    interface Compressor extends AutoCloseable {
        /**
         * Compresses all input and flushes the output, so that the receiver can decompress everything that has been
         * written so far.
         *
         * @param output a buffer with at least {@link #maxCompressedBytes} remaining
         * @param isLast whether to end the compressed sequence. The next call then starts an independent one
         * @throws IOException if compression fails. The compressor is not used again
         */
        void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException;

        @Override
        void close();
    }

    /** Decompresses the output of one {@link Compressor}, in order. */
    interface Decompressor extends AutoCloseable {
        /**
         * Decompresses until the input is fully decoded or the output is full.
         *
         * @throws IOException if the input is corrupt or exceeds the memory bound. The decompressor is not used again
         */
        void decompress(ByteBuffer input, ByteBuffer output) throws IOException;

        @Override
        void close();
    }
}
