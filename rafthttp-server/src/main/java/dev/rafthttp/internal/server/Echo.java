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
 * Echoes a small streaming request body as it arrives, which lets a peer test whether a proxy buffers streams. Only the
 * body reader completes the request. Reading is paused while a write is in flight.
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
    public boolean bytes(ByteBuffer chunk) throws IOException {
        if (writing) {
            return false;
        }
        if (!chunk.hasRemaining()) {
            return true;
        }
        echoed += chunk.remaining();
        if (echoed > Protocol.MAX_ECHO_BYTES) {
            throw new IOException("echo body exceeds " + Protocol.MAX_ECHO_BYTES + " bytes");
        }
        writing = true;
        ByteBuffer copy = ByteBuffer.allocate(chunk.remaining()).put(chunk).flip();
        // A write failure needs no separate handling, because the next read also fails.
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
