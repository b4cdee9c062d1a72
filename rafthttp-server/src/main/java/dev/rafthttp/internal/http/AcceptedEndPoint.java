package dev.rafthttp.internal.http;

import dev.rafthttp.internal.jetty.TurnLimitedEndPoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * The socket of an accepted connection. Until the client has identified itself, all its callbacks run on the {@link
 * UnauthenticatedExecutor}, in short turns. Thread-safe.
 */
public final class AcceptedEndPoint extends TurnLimitedEndPoint {
    /**
     * The size of one unauthenticated read. Whatever has been read is processed before the turn can end, and a full
     * input buffer holds two thousand requests. This size still fits the headers of a member's request.
     */
    private static final int UNAUTHENTICATED_READ_BYTES = 2 << 10;

    /** The length of an unauthenticated turn. A thousand connections may be waiting for theirs. */
    private static final long UNAUTHENTICATED_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final UnauthenticatedExecutor.Client unauthenticated;
    private volatile boolean isAuthenticated;

    AcceptedEndPoint(
            SocketChannel channel,
            ManagedSelector selector,
            SelectionKey key,
            Scheduler scheduler,
            Executor authenticated,
            UnauthenticatedExecutor unauthenticated,
            MemberAddresses members) {
        super(channel, selector, key, scheduler, authenticated);
        this.unauthenticated = unauthenticated.newClient(members.classify(getRemoteSocketAddress()));
    }

    /**
     * Returns the executor for work on behalf of a connection.
     *
     * @param fallback the result for a connection that the application's own server has accepted
     */
    public static Executor executorOf(EndPoint endPoint, Executor fallback) {
        return ConnectionLimiter.outermost(endPoint) instanceof AcceptedEndPoint accepted ? accepted : fallback;
    }

    /** Lifts the restrictions, also for the rest of the current request. Call on the thread that handles it. */
    void authenticated() {
        isAuthenticated = true;
        UnauthenticatedExecutor.releaseCurrentThread();
    }

    @Override
    public void execute(Runnable task) {
        if (isAuthenticated) {
            super.execute(task);
        } else {
            unauthenticated.execute(task, hasResponded());
        }
    }

    private boolean hasResponded() {
        return getConnection().getBytesOut() > 0;
    }

    @Override
    protected boolean mayUseSelectorThread() {
        return isAuthenticated && super.mayUseSelectorThread();
    }

    @Override
    protected boolean isTurnOver(long bytes, long nanos) {
        return isAuthenticated
                ? super.isTurnOver(bytes, nanos)
                : bytes >= UNAUTHENTICATED_READ_BYTES && nanos >= UNAUTHENTICATED_TURN_NANOS;
    }

    @Override
    public int fill(ByteBuffer buffer) throws IOException {
        if (isAuthenticated) {
            return super.fill(buffer);
        }
        if (getConnection() instanceof SslConnection && !hasResponded()) {
            return fillClientHello(buffer);
        }
        if (!buffer.hasRemaining()) {
            BufferUtil.clear(buffer);
        } else if (BufferUtil.isFull(buffer)) {
            BufferUtil.compact(buffer);
        }
        int end = buffer.limit();
        int size = Math.min(UNAUTHENTICATED_READ_BYTES, buffer.capacity() - end);
        int filled = super.fill(buffer.duplicate().clear().slice(end, size).limit(0));
        buffer.limit(end + Math.max(0, filled));
        return filled;
    }

    /**
     * Reads all pending input of a TLS client that has had no response yet, and discards it if that client has closed
     * the connection. Its dial has timed out, and signing a response would only delay the dials that can still succeed.
     */
    private int fillClientHello(ByteBuffer buffer) throws IOException {
        int total = 0;
        int filled;
        do {
            filled = super.fill(buffer);
            total += Math.max(0, filled);
        } while (filled > 0 && !BufferUtil.isFull(buffer));
        if (filled < 0) {
            BufferUtil.clear(buffer);
            return -1;
        }
        return total;
    }

    @Override
    public void onClose(Throwable cause) {
        super.onClose(cause);
        unauthenticated.onClosed();
    }
}
