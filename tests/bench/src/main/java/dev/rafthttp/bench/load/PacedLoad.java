package dev.rafthttp.bench.load;

import dev.rafthttp.raftpb.Message;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.HdrHistogram.Histogram;

/**
 * Sends messages at a fixed rate and records their latency. The sender does not wait for delivery, so a transport stall
 * increases the latency of every message that is sent during the stall. To correct for coordinated omission, time spent
 * blocked in a send is added to the latency of later messages.
 */
public final class PacedLoad {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final long intervalNanos;
    private final Arrivals received = new Arrivals();

    /** Written by the reader thread. The sender reads and resets it only while no messages are in flight. */
    private final Histogram histogram = new Histogram(3);

    /** @param rate messages per second, at least 1 */
    public PacedLoad(int rate) {
        this.intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
    }

    /** Returns a condition that is true for the given duration, starting now. */
    public static BooleanSupplier until(long nanos) {
        long end = System.nanoTime() + nanos;
        return () -> System.nanoTime() - end < 0;
    }

    /** Returns a condition that is true for the first {@code count} calls. */
    public static BooleanSupplier times(long count) {
        long[] left = {count};
        return () -> left[0]-- > 0;
    }

    /** Records a received message. Called on the reader thread. */
    public void arrived(Message message) {
        histogram.recordValue(Math.max(0, System.nanoTime() - MsgApps.nanosOf(message)));
        received.add();
    }

    /**
     * Sends messages while {@code more} returns true, then waits for all of them to arrive.
     *
     * @param link sends one message immediately
     * @throws IllegalStateException if messages are still missing 10 s after the last send
     */
    public Histogram run(Consumer<Message> link, LongFunction<Message> messages, BooleanSupplier more) {
        histogram.reset();
        long target = received.count();
        long due = System.nanoTime();
        long sendDelay = 0;
        while (more.getAsBoolean()) {
            due += intervalNanos;
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            long start = System.nanoTime();
            link.accept(messages.apply(start - sendDelay));
            sendDelay = Math.max(0, sendDelay + System.nanoTime() - start - intervalNanos);
            target++;
        }
        long lost = received.await(target, TIMEOUT_NANOS);
        if (lost > 0) {
            throw new IllegalStateException("lost " + lost + " messages");
        }
        return histogram;
    }
}
