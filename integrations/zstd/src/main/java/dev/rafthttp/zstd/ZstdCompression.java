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
 * zstd (RFC 8878) at level 3, with a window of 1 MiB, by zstd-jni. Any thread; several transports may share one.
 *
 * <pre>{@code
 * JettyRaftTransport.builder(member, cluster).compression(new ZstdCompression())
 * }</pre>
 *
 * <p>A stream takes up to 2.2 MiB outside of the heap at its writer, and 1.5 MiB at its reader.
 */
public final class ZstdCompression implements Compression {
    /** On Kubernetes' traffic, level 1 saves a tenth less, and is a third faster. */
    private static final int LEVEL = 3;

    /** WIRE: the largest that a reader accepts. Eight times as much would save a quarter more, for six times the memory. */
    private static final int WINDOW_LOG = 20;

    /** Half of the level's own tables, which costs 0.5 % more bytes. So both ends of a stream stay within 4 MiB, with their buffers. */
    private static final int HASH_LOG = 16;

    private static final int CHAIN_LOG = 15;

    // Measured with zstd 1.5.7: 2,168 and 1,505 KiB are allocated, of which 1,740 and 1,489 KiB become resident.
    private static final long COMPRESSOR_BYTES = 2176 << 10;
    private static final long DECOMPRESSOR_BYTES = 1512 << 10;

    private final AtomicLong nativeBytes = new AtomicLong();

    /**
     * Loads the native library. zstd-jni unpacks it into {@code java.io.tmpdir}, or into the directory that the system property
     * {@code ZstdTempFolder} names.
     *
     * @throws IllegalStateException if there is none for this platform, or that directory cannot be written or executed from
     */
    public ZstdCompression() {
        try {
            Native.load();
        } catch (LinkageError e) {
            throw new IllegalStateException(
                    "the native library of zstd cannot be loaded; -DZstdTempFolder=DIR says where to unpack it: "
                            + e.getMessage(),
                    e);
        }
    }

    @Override
    public String name() {
        return "zstd";
    }

    /** An upper bound of the bytes outside of the heap that the open compressors and decompressors hold. */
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

    /** zstd-jni cannot reach the array of a read-only buffer. */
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
                    throw new IOException(bytes + " bytes have grown to more than " + output.position());
                }
            } catch (ZstdException e) {
                throw new IOException(e.getMessage(), e);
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
                // A call stops at the end of a frame.
                do {
                    context.decompressByteBufferStream(output, source);
                } while (source.hasRemaining() && output.hasRemaining());
            } catch (ZstdException e) {
                throw new IOException(e.getMessage(), e);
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
