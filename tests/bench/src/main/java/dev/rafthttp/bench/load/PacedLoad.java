package dev.rafthttp.bench.load;

import dev.rafthttp.raftpb.Message;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.HdrHistogram.Histogram;

/**
 * Sends messages over a link at a rate, and records how long each took to arrive. The load is an open loop: it does not
 * wait for arrivals, so a stall delays real messages, and none is made up for it. Only a send that blocks holds later
 * messages up, and that time is added to theirs (coordinated omission).
 */
public final class PacedLoad {
    private static final long GIVE_UP_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final long intervalNanos;
    private final Arrivals received = new Arrivals();

    /** Written by the thread that reads the lane; read and reset by the sender while nothing is on its way. */
    private final Histogram histogram = new Histogram(3);

    /** @param rate messages a second, 1 or more */
    public PacedLoad(int rate) {
        this.intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
    }

    /** True for some time from now on. */
    public static BooleanSupplier until(long nanos) {
        long end = System.nanoTime() + nanos;
        return () -> System.nanoTime() - end < 0;
    }

    /** True for a number of messages. */
    public static BooleanSupplier times(long count) {
        long[] left = {count};
        return () -> left[0]-- > 0;
    }

    /** Takes a message from the link, on the thread that reads it. */
    public void arrived(Message message) {
        histogram.recordValue(Math.max(0, System.nanoTime() - MsgApps.nanosOf(message)));
        received.add();
    }

    /**
     * Sends for as long as {@code more} says so, then waits until all have arrived.
     *
     * @param link sends one message at once
     * @throws IllegalStateException if some have not 10 s after the last was sent
     */
    public Histogram run(Consumer<Message> link, LongFunction<Message> messages, BooleanSupplier more) {
        histogram.reset();
        long target = received.count();
        long due = System.nanoTime();
        long heldUp = 0;
        while (more.getAsBoolean()) {
            due += intervalNanos;
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            long start = System.nanoTime();
            link.accept(messages.apply(start - heldUp));
            heldUp = Math.max(0, heldUp + System.nanoTime() - start - intervalNanos);
            target++;
        }
        long lost = received.await(target, GIVE_UP_NANOS);
        if (lost > 0) {
            throw new IllegalStateException("LOST " + lost + " messages");
        }
        return histogram;
    }
}
