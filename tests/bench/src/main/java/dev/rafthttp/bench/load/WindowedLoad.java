package dev.rafthttp.bench.load;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/** Sends messages as fast as possible with a bounded number in flight. Confined to the sending thread. */
public final class WindowedLoad {
    /** Messages that do not arrive within this timeout are considered lost. */
    static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(100);

    /**
     * When the window is full, the sender waits until one eighth of it is free, so that the sender does not wake up for
     * every message.
     */
    private static final int REFILL_DIVISOR = 8;

    /** The warm-up consists of short runs, so that the code for the start and end of a run is compiled too. */
    private static final double WARM_UP_RUN_SECONDS = 0.2;

    private final Link link;
    private final LongFunction<Message> messages;
    private final Arrivals received;
    private final long window;
    private long sent;

    /**
     * @param messages creates the next message from a timestamp
     * @param received the receiver's message counter. No messages may be in flight when this constructor is called
     * @param window the maximum number of in-flight messages
     */
    public WindowedLoad(Link link, LongFunction<Message> messages, Arrivals received, long window) {
        this.link = link;
        this.messages = messages;
        this.received = received;
        this.window = window;
        this.sent = received.count();
    }

    /**
     * Sends messages for the given time to warm up the JIT compiler, which needs several seconds to compile the hot
     * path.
     */
    public void warmUp(int seconds) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            run(WARM_UP_RUN_SECONDS);
        } while (System.nanoTime() < end);
    }

    /**
     * Sends whole windows of messages for at least the given time, and waits until all have arrived.
     *
     * @throws IllegalStateException if messages are lost
     */
    public Run run(double seconds) {
        long sentBefore = sent;
        long start = System.nanoTime();
        do {
            send(window);
        } while (System.nanoTime() - start < seconds * 1e9);
        awaitAll();
        return new Run(sent - sentBefore, (System.nanoTime() - start) / 1e9);
    }

    /** The number of messages in a run, and the time until the last one arrived. */
    public record Run(long count, double seconds) {}

    /** Sends messages, parking while the window is full. */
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

    boolean isWindowOpen() {
        return sent - received.count() < window;
    }

    /**
     * Registers the calling thread to be unparked when enough of the window is free to resume sending. Returns true if
     * enough of it is already free.
     */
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
     * Waits until all sent messages have arrived.
     *
     * @throws IllegalStateException on timeout
     */
    void awaitAll() {
        failIfAny(missing(sent));
    }

    private void failIfAny(long lost) {
        if (lost > 0) {
            throw new IllegalStateException("lost " + lost + " of " + sent + " messages");
        }
    }

    /** Waits for the target count and returns the number of messages still missing at the timeout. */
    private long missing(long target) {
        return received.await(target, TIMEOUT_NANOS);
    }
}
