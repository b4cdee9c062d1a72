package dev.rafthttp.bench.load;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Counts the messages that have arrived, and wakes the sending thread at the count that it waits for. One thread waits. */
public final class Arrivals {
    private final AtomicLong count = new AtomicLong();
    private volatile @Nullable Thread waiter;
    private volatile long wakeAt = -1;

    /** Counts one message. Any thread. */
    public void add() {
        if (count.incrementAndGet() == wakeAt) {
            LockSupport.unpark(waiter);
        }
    }

    long count() {
        return count.get();
    }

    /**
     * Has the calling thread unparked at this count, and returns whether it is reached already. No wake-up is lost: the target
     * is written before the count is read, and {@link #add} does the reverse.
     */
    boolean signalAt(long target) {
        waiter = Thread.currentThread();
        wakeAt = target;
        return count.get() >= target;
    }

    /** Parks until the count is reached or the time is over, and returns how many are missing. */
    long await(long target, long nanos) {
        long end = System.nanoTime() + nanos;
        for (long left = nanos; !signalAt(target) && left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
        return Math.max(0, target - count.get());
    }
}
