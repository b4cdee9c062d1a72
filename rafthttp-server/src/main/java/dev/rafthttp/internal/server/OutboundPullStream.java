package dev.rafthttp.internal.server;

import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.peer.StreamSink;
import dev.rafthttp.internal.peer.StreamSink.WriteCompletion;
import jakarta.servlet.AsyncContext;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * One stream of etcd's dialect that a peer has asked for. This member's frames are the body of the response to the peer's
 * {@code GET}; etcd's {@code outgoingConn}.
 *
 * <p>The lane's writer writes, beneath the servlet's own output, which would copy. Any thread may close the stream.
 * Jetty recycles the response as soon as the request is completed. If a write is under way, the request is therefore
 * completed after its end, and no write begins afterwards.
 */
final class OutboundPullStream implements StreamSink, Callback {
    private final AsyncContext exchange;
    private final Response response;
    private final Runnable cutter;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
    private final AtomicReference<@Nullable WriteCompletion> write = new AtomicReference<>();

    private enum State {
        IDLE,
        WRITING,
        /** Closed, but a write is under way, and the connection is not cut yet. The second of both completes the request. */
        CLOSING,
        /** The connection is cut, and the end of the write completes the request. */
        CUT,
        CLOSED
    }

    /**
     * @param response the response, whose headers have been sent
     * @param cutter breaks the request off; see {@link Exchanges#cutter}
     */
    OutboundPullStream(AsyncContext exchange, Response response, Runnable cutter) {
        this.exchange = exchange;
        this.response = response;
        this.cutter = cutter;
    }

    @Override
    public void write(ByteBuffer piece, WriteCompletion completion) {
        write(false, piece, completion);
    }

    /** Also closes the connection after the last chunk, so that the next stream has one with the present certificates. */
    @Override
    public void end() {
        write(true, BufferUtil.EMPTY_BUFFER, new WriteCompletion() {
            @Override
            public void succeeded() {
                close(new Reopening());
            }

            @Override
            public void failed(Throwable cause) {
                close(cause);
            }
        });
    }

    private void write(boolean isLast, ByteBuffer piece, WriteCompletion completion) {
        if (!state.compareAndSet(State.IDLE, State.WRITING)) {
            completion.failed(new PeerUnreachableException("the stream has been closed"));
            return;
        }
        write.set(completion);
        try {
            response.write(isLast, piece, this);
        } catch (RuntimeException | Error e) {
            // Jetty itself has ended the request, because of its connection; or there is no memory for the write.
            failed(e);
        }
    }

    /** Closes the connection, so that the reader notices at once, even in the middle of a frame; docs/adr/0002. */
    @Override
    public void close(Throwable cause) {
        State before = state.getAndUpdate(now -> switch (now) {
            case IDLE -> State.CLOSED;
            case WRITING -> State.CLOSING;
            case CLOSING, CUT, CLOSED -> now;
        });
        if (before == State.WRITING || before == State.IDLE) {
            try {
                cutter.run();
            } finally {
                // Not before, or the reader would see a proper end.
                if (!state.compareAndSet(State.CLOSING, State.CUT)) {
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
     * Notes that a write has ended.
     *
     * @return its completion; null if the write had ended before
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
