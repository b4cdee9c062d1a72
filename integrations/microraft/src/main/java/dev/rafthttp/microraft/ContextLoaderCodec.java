package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.concurrent.Interrupts.Call;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Calls a codec with one context class loader on every thread. A codec that resolves classes by name would otherwise
 * succeed or fail depending on the thread that carries a message. Immutable.
 */
final class ContextLoaderCodec implements OperationCodec {
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
    private final OperationCodec codec;

    /** Uses the context class loader of the current thread. */
    ContextLoaderCodec(OperationCodec codec) {
        this.codec = codec;
    }

    @Override
    public ByteString write(Object operation) {
        return withLoader(() -> codec.write(operation));
    }

    @Override
    public Object read(ByteString operation) throws IOException {
        return withLoader(() -> codec.read(operation));
    }

    @Override
    public ByteString writeChunk(Object chunk) {
        return withLoader(() -> codec.writeChunk(chunk));
    }

    @Override
    public Object readChunk(ByteString chunk) throws IOException {
        return withLoader(() -> codec.readChunk(chunk));
    }

    private <T, E extends Exception> T withLoader(Call<T, E> call) throws E {
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        if (previous == loader) {
            return call.call();
        }
        thread.setContextClassLoader(loader);
        try {
            return call.call();
        } finally {
            thread.setContextClassLoader(previous);
        }
    }
}
