package dev.rafthttp.sidecar.messages;

import dev.rafthttp.admin.events.Coalescer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this process was suspended for several seconds, for example by SIGSTOP or a VM freeze. After a
 * suspension, the sockets may contain stale messages. Raft ignores most stale messages, but it would commit a stale
 * proposal after newer writes. The sidecar therefore closes the node's connections.
 *
 * <p>Thread-safe. Threads that read from a socket must call {@link #epoch} before using the data, because they may
 * resume before the timer thread does.
 */
public final class SuspensionDetector {
    private static final Logger LOG = LoggerFactory.getLogger(SuspensionDetector.class);

    /**
     * Minimum pause that counts as a suspension. It is slightly shorter than the 5 s after which peers close a silent
     * stream.
     */
    private static final long THRESHOLD_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final long TICK_MILLIS = 250;

    private final LongSupplier clock;
    private final Runnable resumed;
    private volatile long lastTickNanos;
    private volatile boolean started;
    private final AtomicInteger epoch = new AtomicInteger();

    /** @param resumed runs after each suspension, before any call of {@link #epoch} returns */
    public SuspensionDetector(LongSupplier clock, Runnable resumed) {
        this.clock = clock;
        this.resumed = resumed;
    }

    /** Starts the timer, which runs until the scheduler stops. */
    public void start(Coalescer.Later scheduler) {
        tick(scheduler);
        started = true;
    }

    private void tick(Coalescer.Later scheduler) {
        update();
        scheduler.run(() -> tick(scheduler), TICK_MILLIS);
    }

    /** Returns the number of suspensions so far. */
    public int epoch() {
        if (started && clock.getAsLong() - lastTickNanos >= THRESHOLD_NANOS) {
            update();
        }
        return epoch.get();
    }

    private synchronized void update() {
        long now = clock.getAsLong();
        long gap = now - lastTickNanos;
        if (started && gap >= THRESHOLD_NANOS) {
            LOG.warn(
                    "process was suspended for {} ms; closing the node's connections",
                    TimeUnit.NANOSECONDS.toMillis(gap));
            epoch.incrementAndGet();
            resumed.run();
        }
        lastTickNanos = now;
    }
}
