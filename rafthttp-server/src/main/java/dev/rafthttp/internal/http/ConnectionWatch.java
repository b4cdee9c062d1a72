package dev.rafthttp.internal.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Detects that an HTTP/1 client has closed its connection while the response is idle. Jetty notices a closed connection
 * only on the next write, and until then the server would keep processing the request.
 *
 * <p>An endpoint allows only one read interest at a time, and Jetty registers its own after the exchange. The watch
 * must therefore be stopped before the exchange completes.
 *
 * <p>Thread-safe. {@link #onDisconnect} is invoked without holding the lock.
 */
public final class ConnectionWatch implements Callback {
    private static final int DISCARD_BUFFER_BYTES = 1 << 10;

    private final EndPoint connection;
    private final Runnable onDisconnect;

    @GuardedBy("this") private long idleMillis;

    @GuardedBy("this") private boolean started;

    @GuardedBy("this") private boolean stopped;

    /** @param onDisconnect called once when the client closes the connection; must not block */
    public ConnectionWatch(EndPoint connection, Runnable onDisconnect) {
        this.connection = connection;
        this.onDisconnect = onDisconnect;
    }

    /** Starts watching, unless already stopped. The connection must not be reused for another request. */
    public synchronized void start() {
        if (!stopped) {
            started = true;
            idleMillis = connection.getIdleTimeout();
            connection.setIdleTimeout(0);
            connection.tryFillInterested(this);
        }
    }

    /** Stops watching and returns control of the connection to Jetty. Must be called before the exchange completes. */
    public synchronized void stop() {
        if (stopped) {
            return;
        }
        stopped = true;
        if (started) {
            connection.setIdleTimeout(idleMillis);
            if (connection instanceof AbstractEndPoint watched) {
                // Jetty has no method to cancel a fill interest, so fail it instead.
                boolean ignored = watched.getFillInterest().onFail(new CancellationException("exchange completed"));
            }
        }
    }

    @Override
    public void succeeded() {
        if (hasHungUp()) {
            onDisconnect.run();
        }
    }

    /** Returns true if the client has closed the connection. Otherwise, registers the read interest again. */
    private synchronized boolean hasHungUp() {
        if (stopped) {
            return false;
        }
        ByteBuffer ignored = BufferUtil.allocate(DISCARD_BUFFER_BYTES);
        try {
            int filled = connection.fill(ignored);
            while (filled > 0) {
                BufferUtil.clear(ignored);
                filled = connection.fill(ignored);
            }
            if (filled == 0) {
                connection.tryFillInterested(this);
                return false;
            }
        } catch (IOException e) {
            // Treat a read error as a disconnect.
            connection.close(e);
        }
        return true;
    }

    @Override
    public void failed(Throwable cause) {
        if (!shouldIgnore(cause)) {
            onDisconnect.run();
        }
    }

    /** Returns whether the failure can be ignored because it is a timeout or the watch has stopped. */
    private synchronized boolean shouldIgnore(Throwable cause) {
        if (!stopped && cause instanceof TimeoutException) {
            connection.tryFillInterested(this);
            return true;
        }
        return stopped;
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
