package dev.rafthttp.sidecarclient;

import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link Session}s on a dedicated thread, reconnecting with backoff. Call {@link #start} and {@link #close} once
 * each; the other methods are thread-safe.
 */
final class SessionLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionLoop.class);

    /** The initial reconnect delay. It is short because a sidecar takes only about a second to restart. */
    private static final long MIN_BACKOFF_MILLIS = 100;

    private static final long MAX_BACKOFF_MILLIS = 1000;

    /** How long to wait for the loop thread to exit. This is longer than the time needed to close a session. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    private final Session.Context context;
    private final Consumer<WrongSidecarException> onWrongSidecar;
    private final Thread thread;

    /**
     * The current session. While the client is disconnected, this is a closed session, which drops every message and
     * reports the drop to Raft.
     */
    private volatile Session current;

    private volatile boolean closed;

    // Accessed only by the loop thread.
    private long backoffMillis = MIN_BACKOFF_MILLIS;
    private boolean isOutage;

    /** @param onWrongSidecar called on the loop thread, which then exits */
    SessionLoop(Session.Context context, Consumer<WrongSidecarException> onWrongSidecar) {
        this.context = context;
        this.onWrongSidecar = onWrongSidecar;
        current = new Session(context);
        current.close();
        thread = new Thread(this::run, "session of sidecar " + context.sidecar());
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    Session current() {
        return current;
    }

    /** Waits for a connected session. Returns the current, unconnected session if the timeout elapses. */
    synchronized Session awaitSession(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!closed && !current.isConnected() && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return current;
    }

    private synchronized void signalChange() {
        notifyAll();
    }

    private void run() {
        try {
            while (!closed) {
                runSession();
                Thread.sleep(closed ? 0 : backoffMillis);
                backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
            }
        } catch (WrongSidecarException e) {
            onWrongSidecar.accept(e);
        } catch (InterruptedException closing) {
            LOG.debug("closed the client for the sidecar at {}", context.sidecar());
        }
    }

    private void runSession() throws InterruptedException, WrongSidecarException {
        try (Session session = new Session(context)) {
            session.connect(() -> current = session);
            signalChange();
            if (isOutage) {
                LOG.info("connected to the sidecar at {}", context.sidecar());
            }
            long startNanos = System.nanoTime();
            Throwable cause = session.awaitEnd();
            // Reset the backoff only after a long-lived session. Otherwise, two nodes connected to the same sidecar
            // would keep disconnecting each other in a tight loop.
            if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) > MAX_BACKOFF_MILLIS) {
                backoffMillis = MIN_BACKOFF_MILLIS;
            }
            logOutage("lost the connection to the sidecar at {}: {}; reconnecting", cause);
        } catch (IOException | RuntimeException failure) {
            if (!isOutage) {
                logOutage("cannot connect to the sidecar at {}: {}; retrying", failure);
            }
        }
    }

    private void logOutage(String format, Throwable cause) {
        isOutage = true;
        if (!closed) {
            LOG.warn(format, context.sidecar(), describe(cause));
            LOG.debug("sidecar connection failed", cause);
        }
    }

    /**
     * Returns a short description of a failure. Jetty's EOF messages are replaced because they contain a dump of the
     * entire connection state.
     */
    private static String describe(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof EOFException) {
                return "the sidecar closed the connection";
            }
        }
        return failure instanceof IOException ? String.valueOf(failure.getMessage()) : failure.toString();
    }

    /** Closes the session and stops the thread. */
    @Override
    public void close() {
        closed = true;
        signalChange();
        thread.interrupt();
        try {
            thread.join(CLOSE_TIMEOUT.toMillis());
            if (thread.isAlive()) {
                LOG.warn("timed out after {} s waiting for the sidecar session to close", CLOSE_TIMEOUT.toSeconds());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
