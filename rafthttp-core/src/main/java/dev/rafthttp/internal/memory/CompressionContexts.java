package dev.rafthttp.internal.memory;

import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.Compression.Compressor;
import dev.rafthttp.spi.Compression.Decompressor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the number of compressors and decompressors in a process, because they use native memory. Once the limit is
 * reached, new streams and uploads are not compressed. Thread-safe.
 */
public final class CompressionContexts {
    /** Approximate native memory of a zstd context with a 1 MiB window. */
    private static final int CONTEXT_BYTES = 2 << 20;

    /** The minimum context limit, which is enough for one peer: both lanes in both directions, plus a snapshot. */
    private static final int MIN_CONTEXTS = 5;

    private final RateLimitedLogger warnings = new RateLimitedLogger(CompressionContexts.class);
    private final long maxContexts;
    private final AtomicInteger open = new AtomicInteger();

    CompressionContexts(long maxBytes) {
        this.maxContexts = Math.max(MIN_CONTEXTS, maxBytes / CONTEXT_BYTES);
    }

    /** Returns whether another context may be created. Logs a warning if not. */
    public boolean isAvailable() {
        boolean available = open.get() < maxContexts;
        if (!available) {
            warnings.warn(
                    "cannot compress a new stream or snapshot: all {} compression contexts are in use;"
                            + " increase the heap size",
                    maxContexts);
        }
        return available;
    }

    /** Wraps an algorithm so that its open contexts count toward the limit. */
    public Compression counted(Compression algorithm) {
        return new Compression() {
            @Override
            public String name() {
                return algorithm.name();
            }

            @Override
            public Compressor newCompressor() {
                return counted(algorithm.newCompressor());
            }

            @Override
            public Decompressor newDecompressor() {
                return counted(algorithm.newDecompressor());
            }
        };
    }

    private Compressor counted(Compressor context) {
        open.incrementAndGet();
        return new Compressor() {
            @Override
            public void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException {
                context.compress(input, output, isLast);
            }

            @Override
            public void close() {
                open.decrementAndGet();
                context.close();
            }
        };
    }

    private Decompressor counted(Decompressor context) {
        open.incrementAndGet();
        return new Decompressor() {
            @Override
            public void decompress(ByteBuffer input, ByteBuffer output) throws IOException {
                context.decompress(input, output);
            }

            @Override
            public void close() {
                open.decrementAndGet();
                context.close();
            }
        };
    }
}
