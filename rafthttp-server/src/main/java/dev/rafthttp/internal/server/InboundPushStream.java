package dev.rafthttp.internal.server;

import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.AcknowledgementWriter;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import jakarta.servlet.AsyncContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;

/**
 * Reads a push stream from a {@code POST} body and writes acknowledgements to the response.
 *
 * <p>Any thread may close the stream through its receiver, which fails the reader. Only the reader completes the
 * request.
 */
final class InboundPushStream implements ContentReader.Sink {

    private final AsyncContext exchange;
    private final StreamConnection connection;

    private final StreamReceiver receiver;

    private final AcknowledgementWriter acks;
    private final ContentReader reader;

    /**
     * Whether the response headers have been flushed. The body is not consumed until then, because processing a message
     * could close the stream before it has been accepted.
     */
    private volatile boolean opened;

    InboundPushStream(
            AsyncContext exchange,
            ServletContextRequest request,
            StreamConnection connection,
            StreamReceiver receiver,
            PeerEnvironment environment) {
        this.exchange = exchange;
        this.connection = connection;

        this.receiver = receiver;

        Response response = request.getServletContextResponse().getWrapped();
        // Bypass the servlet output stream to avoid a thread handoff.
        this.acks = receiver.acknowledgeTo(
                (bytes, ended) -> response.write(
                        false, bytes, Callback.from(InvocationType.NON_BLOCKING, ended::succeeded, ended::failed)),
                environment.config());
        this.reader = new ContentReader(request, environment.executor(), this);
        connection.readBy(reader);
    }

    /**
     * Accepts the stream by requesting the body and flushing the response headers. Non-blocking; any thread may call
     * it.
     */
    void open() {

        // WIRE: start reading first, because the first read sends the 100 Continue that a sender or proxy may be
        // waiting for. The stream is not accepted until the 200 response is sent.
        reader.start();
        // If flushing the headers fails, the reader also fails and then completes the request.
        Exchanges.commit(exchange, () -> {
            opened = true;
            acks.start();
            reader.resume();
        });
    }

    @Override
    public boolean bytes(ByteBuffer chunk) {
        return opened && receiver.receive(chunk);
    }

    @Override
    public void end() {
        try {
            receiver.end();
        } catch (CorruptFrameException e) {
            failed(e);
            return;
        }
        connection.release();
        // A normal end of the request body means that the peer is reopening the stream or shutting down.
        finish(PeerException.gracefulClose());
    }

    @Override
    public void failed(Throwable cause) {
        // Omit Jetty's verbose state dump from the message. The dump remains available in the cause.
        finish(
                cause instanceof IOException
                        ? PeerException.unreachable("connection lost: " + Failures.brief(cause), cause)
                        : cause);
    }

    private void finish(Throwable cause) {
        receiver.close(cause);

        connection.complete(() -> acks.finish(() -> Exchanges.complete(exchange)));
    }
}
