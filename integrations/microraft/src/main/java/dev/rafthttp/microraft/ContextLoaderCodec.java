package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.microraft.internal.node.Codec;
import java.io.IOException;

/**
 * Calls a codec with one context class loader on every thread. A codec that resolves classes by name would otherwise
 * succeed or fail depending on the thread that carries a message. Immutable.
 */
final class ContextLoaderCodec implements Codec {
    private final ContextLoader loader = ContextLoader.current();
    private final OperationCodec codec;

    /** Uses the context class loader of the current thread. */
    ContextLoaderCodec(OperationCodec codec) {
        this.codec = codec;
    }

    @Override
    public ByteString write(Object operation) {
        return loader.call(() -> codec.write(operation));
    }

    @Override
    public Object read(ByteString operation) throws IOException {
        return loader.call(() -> codec.read(operation));
    }

    @Override
    public ByteString writeChunk(Object chunk) {
        return loader.call(() -> codec.writeChunk(chunk));
    }

    @Override
    public Object readChunk(ByteString chunk) throws IOException {
        return loader.call(() -> codec.readChunk(chunk));
    }
}
