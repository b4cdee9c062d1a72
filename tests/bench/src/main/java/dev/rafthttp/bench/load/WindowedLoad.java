package dev.rafthttp.bench.load;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * Sends messages over a link as fast as they arrive, with a bounded number on the way. Belongs to the sending thread.
 */
public final class WindowedLoad {
    /** If no message arrives for this time, the missing ones count as lost. */
    static final long GIVE_UP_NANOS = TimeUnit.SECONDS.toNanos(100);

    /** A full window is refilled when this fraction of it is free, so that the receiver does not wake the sender for each message. */
    private static final int REFILL_DIVISOR = 8;

    private final Link link;
    private final LongFunction<Message> messages;
    private final Arrivals received;
    private final long window;
    private long sent;

    /**
     * @param messages makes the next message, given the time
     * @param received how many have arrived, counted by the receiver; now, all that were sent
     * @param window how many may be on the way
     */
    public WindowedLoad(Link link, LongFunction<Message> messages, Arrivals received, long window) {
        this.link = link;
        this.messages = messages;
        this.received = received;
        this.window = window;
        this.sent = received.count();
    }

    /**
     * Sends messages until the JIT compiler has compiled the message path. That takes some seconds, at any rate of
     * messages.
     */
    public void warmUp(long count, int seconds) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            run(Math.min(count, window * 16));
        } while (System.nanoTime() < end);
    }

    /**
     * Sends messages and waits until all have arrived.
     *
     * @return the seconds it took
     * @throws IllegalStateException as {@link #awaitAll}
     */
    public double run(long count) {
        long start = System.nanoTime();
        send(count);
        awaitAll();
        return (System.nanoTime() - start) / 1e9;
    }

    /** Sends messages, and parks while the window is full. */
    public void send(long count) {
        long now = System.nanoTime();
        for (long i = 0; i < count; i++) {
            if (!isWindowOpen()) {
                awaitRefill();
            }
            link.send(messages.apply(now));
            sent++;
        }
        link.flush();
    }

    /** Whether another message may be on the way now. */
    boolean isWindowOpen() {
        return sent - received.count() < window;
    }

    /** Has the calling thread unparked when a full window is to be refilled, and returns whether that is now. */
    boolean signalAtRefill() {
        return received.signalAt(refillAt());
    }

    private long refillAt() {
        return sent - window + Math.max(1, window / REFILL_DIVISOR);
    }

    private void awaitRefill() {
        link.flush();
        failIfAny(missing(refillAt()));
    }

    /**
     * Waits until all that was sent has arrived.
     *
     * @throws IllegalStateException if nothing more is to be expected
     */
    void awaitAll() {
        failIfAny(missing(sent));
    }

    /** Waits as {@link #awaitAll}, but tells how many are lost, and goes on without them. */
    public long awaitAllButLost() {
        long lost = missing(sent);
        sent -= lost;
        return lost;
    }

    private void failIfAny(long lost) {
        if (lost > 0) {
            throw new IllegalStateException("LOST " + lost + " of " + sent + " messages");
        }
    }

    /** How many are missing to a target when nothing more is to be expected, or all are there. */
    private long missing(long target) {
        return received.await(target, GIVE_UP_NANOS);
    }
}
