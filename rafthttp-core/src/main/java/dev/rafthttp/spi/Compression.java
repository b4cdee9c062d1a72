package dev.rafthttp.spi;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An algorithm that compresses streams and snapshots between two members. {@code rafthttp-zstd} has the one that the protocol
 * defines. Any thread; each compressor and decompressor is used by one thread at a time, and is not closed during a call.
 *
 * <p>The transport holds no lock during a call.
 *
 * <p>The buffers may be direct or on the heap, and input may be read-only. Each call advances their positions.
 */
public interface Compression {
    /** The HTTP token by which members negotiate it, in lower case. */
    String name();

    /** Begins the state of one stream. */
    Compressor newCompressor();

    /** Begins the state of one stream, whose memory has a bound that no input can raise. */
    Decompressor newDecompressor();

    /** The space that a compressor gets for so many bytes of input. */
    static int maxCompressedBytes(int inputBytes) {
        return inputBytes + inputBytes / 64 + 128;
    }

    /** Compresses consecutive pieces, each with the help of those before it. */
    interface Compressor extends AutoCloseable {
        /**
         * Compresses all of the input, and flushes: the output so far decompresses to all input so far.
         *
         * @param output has at least {@link #maxCompressedBytes} remaining
         * @param isLast whether the output is to end here. The next call then begins one that stands alone
         * @throws IOException if that fails. It is not used again
         */
        void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException;

        @Override
        void close();
    }

    /** Decompresses what one {@link Compressor} has written, in order. */
    interface Decompressor extends AutoCloseable {
        /**
         * Decompresses until all that the input has is in the output, or the output is full.
         *
         * @throws IOException if the input is corrupt, or needs more memory than the bound. It is not used again
         */
        void decompress(ByteBuffer input, ByteBuffer output) throws IOException;

        @Override
        void close();
    }
}
