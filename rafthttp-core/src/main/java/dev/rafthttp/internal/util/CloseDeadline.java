package dev.rafthttp.internal.util;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time in which all parts of a transport must close. Each part gets half of the time that is left, so that a part
 * that hangs leaves time for the others.
 */
public final class CloseDeadline {
    private static final Logger LOG = LoggerFactory.getLogger(CloseDeadline.class);

    private final LongSupplier nanoClock;
    private final long endNanos;

    /** Something to stop, which may take too long or throw. */
    public interface Part {
        void stop() throws Exception;
    }

    /**
     * A deadline that begins now.
     *
     * @param millis from now until the deadline
     * @param nanoClock as {@link System#nanoTime}
     */
    public CloseDeadline(long millis, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.endNanos = nanoClock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /**
     * The milliseconds that are left, but at least 1, because 0 means "no limit" to Jetty and to {@link Thread#join}.
     */
    public long leftMillis() {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(endNanos - nanoClock.getAsLong()));
    }

    /** The milliseconds that the next part may take. */
    long partMillis() {
        return Math.max(1, leftMillis() / 2);
    }

    /**
     * Stops a part on a thread of its own, and waits for it. The thread is needed because Jetty waits without a limit
     * for its pool's threads, and Raft may hold all of them.
     *
     * @param what the part's name, for the log
     */
    public void stop(String threadName, String what, Part part) {
        Thread stopper = new Thread(() -> run(what, part), threadName);
        stopper.setDaemon(true);
        stopper.start();
        long millis = partMillis();
        try {
            stopper.join(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (stopper.isAlive()) {
            LOG.warn("{} is still closing after {} ms", what, millis);
        }
    }

    private static void run(String what, Part part) {
        try {
            part.stop();
        } catch (Exception e) {
            LOG.warn("{} did not stop cleanly", what, e);
        }
    }
}
