package dev.rafthttp.internal.server;

import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.protocol.Protocol;
import jakarta.servlet.AsyncContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;

/**
 * Returns the few bytes of a long request in its response, as they arrive, so that a peer can try whether streams pass. Only the
 * reader ends the request, and it does not read while a write is under way.
 */
final class Echo implements ContentReader.Sink {

    private final AsyncContext exchange;
    private final ContentReader reader;
    private volatile boolean writing = true;
    private int echoed;

    Echo(AsyncContext exchange, Content.Source body, Executor executor) {
        this.exchange = exchange;
        this.reader = new ContentReader(body, executor, this);
    }

    void start() {
        reader.start();
        Exchanges.commit(exchange, this::written);
    }

    private void written() {
        writing = false;
        reader.resume();
    }

    @Override
    public boolean bytes(ByteBuffer arrived) throws IOException {
        if (writing) {
            return false;
        }
        if (!arrived.hasRemaining()) {
            return true;
        }
        echoed += arrived.remaining();
        if (echoed > Protocol.MAX_ECHO_BYTES) {
            throw new IOException("more than " + Protocol.MAX_ECHO_BYTES + " bytes");
        }
        writing = true;
        ByteBuffer copy = ByteBuffer.allocate(arrived.remaining()).put(arrived).flip();
        // If the write fails, so does the next read.
        Exchanges.response(exchange)
                .write(false, copy, Callback.from(InvocationType.NON_BLOCKING, this::written, cause -> written()));
        return false;
    }

    @Override
    public void end() {
        Exchanges.complete(exchange);
    }

    @Override
    public void failed(Throwable cause) {
        Exchanges.abort(exchange);
    }
}
