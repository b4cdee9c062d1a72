package dev.rafthttp.bench.load;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Counts received messages and unparks a single waiting thread when the count reaches its target. */
public final class Arrivals {
    private final AtomicLong count = new AtomicLong();
    private volatile @Nullable Thread waiter;
    private volatile long wakeAt = -1;

    /** Counts one message. May be called from any thread. */
    public void add() {
        if (count.incrementAndGet() == wakeAt) {
            LockSupport.unpark(waiter);
        }
    }

    long count() {
        return count.get();
    }

    /**
     * Registers the calling thread to be unparked at the target count and returns whether the target is already
     * reached. Wakeups cannot be lost: this method writes the target before reading the count, and {@link #add} writes
     * the count before reading the target.
     */
    boolean signalAt(long target) {
        waiter = Thread.currentThread();
        wakeAt = target;
        return count.get() >= target;
    }

    /** Parks until the target is reached or the timeout expires, and returns the number of missing messages. */
    long await(long target, long nanos) {
        long end = System.nanoTime() + nanos;
        for (long left = nanos; !signalAt(target) && left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
        return Math.max(0, target - count.get());
    }
}
