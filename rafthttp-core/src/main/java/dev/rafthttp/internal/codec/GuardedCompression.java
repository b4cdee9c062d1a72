package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Calls a user's {@link Compression}, so that a failure affects only one stream or snapshot. An exception from {@code
 * close} is only logged, because the caller still has a connection or a file to release. Thread-safe.
 */
public final class GuardedCompression implements Compression {
    private final RateLimitedLogger log = new RateLimitedLogger(GuardedCompression.class);
    private final Compression algorithm;
    private final String name;

    public GuardedCompression(Compression algorithm) {
        this.algorithm = algorithm;
        this.name = algorithm.name();
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Compressor newCompressor() {
        Compressor context = Interrupts.callUserCode(algorithm::newCompressor);
        return new Compressor() {
            @Override
            public void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException {
                Interrupts.callUserCode(() -> {
                    context.compress(input, output, isLast);
                    return output;
                });
            }

            @Override
            public void close() {
                closeContext(context::close);
            }
        };
    }

    @Override
    public Decompressor newDecompressor() {
        Decompressor context = Interrupts.callUserCode(algorithm::newDecompressor);
        return new Decompressor() {
            @Override
            public void decompress(ByteBuffer input, ByteBuffer output) throws IOException {
                Interrupts.callUserCode(() -> {
                    context.decompress(input, output);
                    return output;
                });
            }

            @Override
            public void close() {
                closeContext(context::close);
            }
        };
    }

    private void closeContext(Runnable close) {
        try {
            Interrupts.runUserCode(close);
        } catch (Throwable e) {
            FatalErrors.report(e);
            log.warn("failed to close a {} context", name, e);
        }
    }
}
