package dev.rafthttp.internal.server;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.InboundStream;
import dev.rafthttp.internal.peer.Peer;
import java.net.SocketAddress;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one stream from a peer, while the stream is open.
 *
 * <p>A stream is ended by closing its connection. The sender then notices at once, and the reader that waits for bytes
 * fails. If the request were completed instead, the sender would see a proper end; docs/adr/0002.
 */
final class StreamConnection implements InboundStream {

    private final Runnable cutter;
    private final SocketAddress address;
    private final StreamType type;
    private final Peer peer;
    private final AtomicReference<State> state = new AtomicReference<>(State.OPEN);

    /**
     * Set by the first of two: the thread that closes, and the reader that has finished. The second completes the
     * request.
     */
    private final AtomicBoolean firstIsThere = new AtomicBoolean();

    private volatile Runnable completion = () -> {};
    private volatile @Nullable ContentReader reader;

    private enum State {
        OPEN,
        CLOSED,
        /** The stream has ended. The connection is Jetty's again, and may carry another request. */
        RELEASED
    }

    /** @param cutter breaks the request off; see {@link Exchanges#cutter} */
    StreamConnection(Runnable cutter, SocketAddress address, StreamType type, Peer peer) {
        this.cutter = cutter;
        this.address = address;
        this.type = type;
        this.peer = peer;
    }

    /** Sets the reader. Call before the reader starts. */
    void readBy(ContentReader reader) {
        this.reader = reader;
    }

    @Override
    public void resume() {
        ContentReader reads = reader;
        if (reads != null) {
            reads.resume();
        }
    }

    @Override
    public void close(Throwable cause) {
        if (state.compareAndSet(State.OPEN, State.CLOSED)) {
            try {
                peer.stats().logInboundClosed(type, address, cause);
            } finally {
                cut();
            }
        }
    }

    private void cut() {
        try {
            cutter.run();
        } finally {
            completeIfSecond();
        }
    }

    /** Leaves the connection to Jetty, unless it was closed. Later calls of {@link #close} then do nothing. */
    void release() {
        state.compareAndSet(State.OPEN, State.RELEASED);
    }

    /**
     * Completes the request. If another thread is closing the connection, that thread completes the request afterwards;
     * otherwise the sender could see a proper end. The reader calls this once, after {@link #close} or
     * {@link #release}.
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
        if (!firstIsThere.compareAndSet(false, true)) {
            completion.run();
        }
    }
}
