package dev.rafthttp.internal.concurrent;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shared deadline for closing the components of a transport. Each component may use half of the remaining time, so
 * that a hung component cannot prevent the others from closing.
 */
public final class CloseDeadline {
    private static final Logger LOG = LoggerFactory.getLogger(CloseDeadline.class);

    private final LongSupplier nanoClock;
    private final long endNanos;

    /** A component whose shutdown may hang or throw. */
    public interface Part {
        void stop() throws Exception;
    }

    /**
     * @param millis the time from now until the deadline
     * @param nanoClock a clock such as {@link System#nanoTime}
     */
    public CloseDeadline(long millis, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.endNanos = nanoClock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /**
     * Returns the remaining time in milliseconds. The result is at least 1, because Jetty and {@link Thread#join} treat
     * 0 as no timeout.
     */
    public long leftMillis() {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(endNanos - nanoClock.getAsLong()));
    }

    /** Returns the timeout for the next component. */
    long partMillis() {
        return Math.max(1, leftMillis() / 2);
    }

    /**
     * Stops a component on a dedicated thread, and waits for it with a timeout. The separate thread is needed because
     * Jetty waits indefinitely for its pool threads, which may be blocked in a Raft callback.
     *
     * @param name the component's name, for logging
     */
    public void stop(String threadName, String name, Part part) {
        Thread stopper = new Thread(() -> run(name, part), threadName);
        stopper.setDaemon(true);
        stopper.start();
        long millis = partMillis();
        boolean stopped = Interrupts.awaitUninterruptibly(millis, (timeout, unit) -> {
            unit.timedJoin(stopper, timeout);
            return !stopper.isAlive();
        });
        if (!stopped) {
            LOG.warn("{} is still closing after {} ms", name, millis);
        }
    }

    private static void run(String name, Part part) {
        try {
            part.stop();
        } catch (Exception e) {
            LOG.warn("{} did not stop cleanly", name, e);
        }
    }
}
