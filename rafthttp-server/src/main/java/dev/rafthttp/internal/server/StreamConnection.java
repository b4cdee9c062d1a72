package dev.rafthttp.internal.server;

import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.receive.InboundStream;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The connection of an open inbound stream.
 *
 * <p>Closing the stream closes the connection, which notifies the sender immediately and fails a pending read.
 * Completing the request instead would look like a normal end to the sender. See docs/adr/0002.
 */
final class StreamConnection implements InboundStream {

    private final Runnable aborter;
    private final AtomicReference<State> state = new AtomicReference<>(State.OPEN);

    /**
     * Set by the closing thread or the reader, whichever finishes first. The one that finishes second completes the
     * request.
     */
    private final AtomicBoolean firstFinished = new AtomicBoolean();

    private volatile Runnable completion = () -> {};
    private volatile @Nullable ContentReader reader;

    private enum State {
        OPEN,
        CLOSED,
        /** The stream has ended, and Jetty may reuse the connection. */
        RELEASED
    }

    /** @param aborter aborts the request; see {@link Exchanges#aborter} */
    StreamConnection(Runnable aborter) {
        this.aborter = aborter;
    }

    /** Sets the reader. Call before the reader starts. */
    void readBy(ContentReader reader) {
        this.reader = reader;
    }

    @Override
    public void resume() {
        ContentReader current = reader;
        if (current != null) {
            current.resume();
        }
    }

    @Override
    public void close(Throwable cause) {
        if (state.compareAndSet(State.OPEN, State.CLOSED)) {
            try {
                aborter.run();
            } finally {
                completeIfSecond();
            }
        }
    }

    /**
     * Allows Jetty to reuse the connection, unless it has already been closed. Subsequent calls to {@link #close} have
     * no effect.
     */
    void release() {
        state.compareAndSet(State.OPEN, State.RELEASED);
    }

    /**
     * Completes the request. If another thread is still closing the connection, that thread completes it instead, so
     * that the response never appears to end normally. The reader calls this once, after {@link #close} or {@link
     * #release}.
     */
    void complete(Runnable complete) {
        if (state.get() == State.RELEASED) {
            complete.run();
        } else {
            completion = complete;
            completeIfSecond();
        }
    }

    private void completeIfSecond() {
        if (!firstFinished.compareAndSet(false, true)) {
            completion.run();
        }
    }
}
