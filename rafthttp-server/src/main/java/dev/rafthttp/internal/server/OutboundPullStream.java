package dev.rafthttp.internal.server;

import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.context.StreamSink.WriteCompletion;
import dev.rafthttp.internal.protocol.Incarnation;
import jakarta.servlet.AsyncContext;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * An outbound stream in etcd's dialect, written as the response body of the peer's {@code GET}. Corresponds to etcd's
 * {@code outgoingConn}.
 *
 * <p>The lane's writer bypasses the servlet output stream to avoid a copy. Any thread may close the stream. Jetty
 * recycles the response as soon as the request completes, so completion waits for an in-flight write, and later writes
 * are rejected.
 */
final class OutboundPullStream implements StreamSink, Callback {
    private final AsyncContext exchange;
    private final Response response;
    private final Runnable aborter;
    private final @Nullable Incarnation reader;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
    private final AtomicReference<@Nullable WriteCompletion> write = new AtomicReference<>();

    private enum State {
        IDLE,
        WRITING,
        /**
         * The stream is closed, but a write and the abort are still pending. Whichever finishes last completes the
         * request.
         */
        CLOSING,
        /** The connection is aborted. The pending write completes the request when it finishes. */
        ABORTED,
        CLOSED
    }

    /**
     * @param response a committed response
     * @param aborter aborts the request; see {@link Exchanges#aborter}
     */
    OutboundPullStream(AsyncContext exchange, Response response, Runnable aborter, @Nullable Incarnation reader) {
        this.exchange = exchange;
        this.response = response;
        this.aborter = aborter;
        this.reader = reader;
    }

    @Override
    public @Nullable Incarnation reader() {
        return reader;
    }

    @Override
    public void write(ByteBuffer buffer, WriteCompletion completion) {
        write(false, buffer, completion);
    }

    /**
     * Writes the last chunk and closes the connection, so that the next stream opens a new connection with the current
     * TLS certificates.
     */
    @Override
    public void end() {
        write(true, BufferUtil.EMPTY_BUFFER, new WriteCompletion() {
            @Override
            public void succeeded() {
                close(PeerException.gracefulClose());
            }

            @Override
            public void failed(Throwable cause) {
                close(cause);
            }
        });
    }

    private void write(boolean isLast, ByteBuffer buffer, WriteCompletion completion) {
        if (!state.compareAndSet(State.IDLE, State.WRITING)) {
            completion.failed(PeerException.canceled("the stream has been closed"));
            return;
        }
        write.set(completion);
        try {
            response.write(isLast, buffer, this);
        } catch (Throwable e) {
            // The connection has already failed, or the write ran out of memory.
            failed(e);
        }
    }

    /**
     * Closes the connection, even in the middle of a frame, so that the peer detects the close immediately. See
     * docs/adr/0002.
     */
    @Override
    public void close(Throwable cause) {
        State before = state.getAndUpdate(now -> switch (now) {
            case IDLE -> State.CLOSED;
            case WRITING -> State.CLOSING;
            case CLOSING, ABORTED, CLOSED -> now;
        });
        if (before == State.WRITING || before == State.IDLE) {
            try {
                aborter.run();
            } finally {
                // Complete the request only after aborting it. Otherwise the peer would see a normal end of the
                // response.
                if (!state.compareAndSet(State.CLOSING, State.ABORTED)) {
                    complete();
                }
            }
        }
    }

    @Override
    public void succeeded() {
        WriteCompletion written = written();
        if (written != null) {
            written.succeeded();
        }
    }

    @Override
    public void failed(Throwable cause) {
        WriteCompletion written = written();
        if (written != null) {
            written.failed(cause);
        }
    }

    /**
     * Marks the current write as finished.
     *
     * @return the write's completion callback, or null if the write had already finished
     */
    private @Nullable WriteCompletion written() {
        WriteCompletion written = write.getAndSet(null);
        if (written != null
                && !state.compareAndSet(State.WRITING, State.IDLE)
                && !state.compareAndSet(State.CLOSING, State.CLOSED)) {
            state.set(State.CLOSED);
            complete();
        }
        return written;
    }

    private void complete() {
        Exchanges.complete(exchange);
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
