package dev.rafthttp.zstd;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Zstandard (RFC 8878) compression at level 3 with a 1 MiB window, backed by zstd-jni. Thread-safe; transports may
 * share an instance.
 *
 * <pre>{@code
 * JettyRaftTransport.builder(member, cluster).compression(new ZstdCompression())
 * }</pre>
 *
 * <p>Each stream uses up to 2.2 MiB of native memory on the sender and 1.5 MiB on the receiver.
 */
public final class ZstdCompression implements Compression {
    /** The compression level. On Kubernetes traffic, level 1 is a third faster but saves 10% fewer bytes. */
    private static final int LEVEL = 3;

    /**
     * WIRE: the base-2 logarithm of the largest window that a receiver accepts (1 MiB). An 8 MiB window would save 25%
     * more bytes but use six times as much memory.
     */
    private static final int WINDOW_LOG = 20;

    /**
     * The base-2 logarithms of the hash and chain table sizes. The tables are half their default size for this level.
     * This increases the output size by 0.5%, but keeps the total memory of a stream's sender and receiver, including
     * buffers, within 4 MiB.
     */
    private static final int HASH_LOG = 16;

    private static final int CHAIN_LOG = 15;

    // Native memory per context, measured with zstd 1.5.7. A compressor allocates 2,168 KiB (1,740 KiB resident), and a
    // decompressor allocates 1,505 KiB (1,489 KiB resident).
    private static final long COMPRESSOR_BYTES = 2176 << 10;
    private static final long DECOMPRESSOR_BYTES = 1512 << 10;

    private final AtomicLong nativeBytes = new AtomicLong();

    /**
     * Loads the native library, which zstd-jni extracts to {@code java.io.tmpdir} or to the directory in the {@code
     * ZstdTempFolder} system property.
     *
     * @throws IllegalStateException if the platform is unsupported, or the directory is not writable or forbids
     *     execution
     */
    public ZstdCompression() {
        try {
            Native.load();
        } catch (LinkageError e) {
            throw new IllegalStateException(
                    "cannot load the zstd native library (set -DZstdTempFolder=DIR to extract it elsewhere): "
                            + e.getMessage(),
                    e);
        }
    }

    @Override
    public String name() {
        return "zstd";
    }

    /** Returns an upper bound on the native memory held by open compressors and decompressors, in bytes. */
    public long nativeBytes() {
        return nativeBytes.get();
    }

    @Override
    public Compressor newCompressor() {
        return new ZstdCompressor();
    }

    @Override
    public Decompressor newDecompressor() {
        return new ZstdDecompressor();
    }

    /**
     * Returns a buffer that zstd-jni can read. A read-only heap buffer is copied, because its backing array is not
     * accessible.
     */
    private static ByteBuffer accessible(ByteBuffer input) {
        return input.isDirect() || input.hasArray()
                ? input
                : ByteBuffer.allocate(input.remaining()).put(input).flip();
    }

    private final class ZstdCompressor implements Compressor {
        private final ZstdCompressCtx context = new ZstdCompressCtx()
                .setLevel(LEVEL)
                .setWindowLog(WINDOW_LOG)
                .setHashLog(HASH_LOG)
                .setChainLog(CHAIN_LOG);

        ZstdCompressor() {
            nativeBytes.addAndGet(COMPRESSOR_BYTES);
        }

        @Override
        public void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException {
            int bytes = input.remaining();
            try {
                if (!context.compressByteBufferStream(
                        output, accessible(input), isLast ? EndDirective.END : EndDirective.FLUSH)) {
                    throw new IOException("zstd compression failed for " + bytes
                            + " input bytes: output buffer full after " + output.position() + " bytes");
                }
            } catch (ZstdException e) {
                throw new IOException("zstd compression failed: " + e.getMessage(), e);
            }
        }

        @Override
        public void close() {
            context.close();
            nativeBytes.addAndGet(-COMPRESSOR_BYTES);
        }
    }

    private final class ZstdDecompressor implements Decompressor {
        private final ZstdDecompressCtx context = new ZstdDecompressCtx().setLongMax(WINDOW_LOG);

        ZstdDecompressor() {
            nativeBytes.addAndGet(DECOMPRESSOR_BYTES);
        }

        @Override
        public void decompress(ByteBuffer input, ByteBuffer output) throws IOException {
            ByteBuffer source = accessible(input);
            try {
                // Loop, because each call decompresses only up to the end of the current frame.
                do {
                    context.decompressByteBufferStream(output, source);
                } while (source.hasRemaining() && output.hasRemaining());
            } catch (ZstdException e) {
                throw new IOException("zstd decompression failed: " + e.getMessage(), e);
            }
        }

        @Override
        public void close() {
            context.close();
            nativeBytes.addAndGet(-DECOMPRESSOR_BYTES);
        }
    }

    @Override
    public String toString() {
        return name();
    }
}
