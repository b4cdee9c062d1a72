package dev.rafthttp.bench.load;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Sends messages over a link that may lose some, and says how many. All methods but {@link #arrived} belong to the sender. */
public final class LossyLoad {
    /** If nothing arrives for this time, what is on its way counts as lost. */
    private static final long GIVE_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long PAUSE_NANOS = 20_000;
    private static final double P99 = 99;

    /** How exactly latencies are kept. */
    private static final int DIGITS = 3;

    private final long intervalNanos;
    private final AtomicLong received = new AtomicLong();
    private final Recorder latencies = new Recorder(DIGITS);
    private final MsgApps messages;
    private long sent;

    /**
     * What came of some messages.
     *
     * @param latencies how long they took, in nanoseconds, corrected for coordinated omission
     * @param arrived how many arrived until the last one was sent
     * @param nanos the time in which they were sent
     * @param lost how many did not arrive
     */
    public record Outcome(Histogram latencies, long arrived, long nanos, long lost) {
        /** Of no message at all. */
        public static Outcome none() {
            return new Outcome(new Histogram(DIGITS), 0, 0, 0);
        }

        /** All messages of both. */
        public Outcome and(Outcome next) {
            Histogram both = latencies.copy();
            both.add(next.latencies);
            return new Outcome(both, arrived + next.arrived, nanos + next.nanos, lost + next.lost);
        }

        /** How many arrived per second. */
        public double perSecond() {
            return arrived * 1e9 / nanos;
        }

        /** 99 of 100 messages took no longer than this. */
        public long p99Nanos() {
            return latencies.getValueAtPercentile(P99);
        }
    }

    /**
     * @param rate of {@link #paced}, messages per second
     * @param size bytes of data per entry
     */
    public LossyLoad(int rate, int size) {
        this.intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
        this.messages = new MsgApps(Link.RECEIVER, 1, size);
    }

    /** Takes a message from the link, on the thread that reads it. Those of attackers do not count. */
    public void arrived(Message message) {
        if (message.getFrom() != Link.SENDER.value()) {
            return;
        }
        latencies.recordValueWithExpectedInterval(
                Math.max(0, System.nanoTime() - MsgApps.nanosOf(message)), intervalNanos);
        received.incrementAndGet();
    }

    /** Sends at the rate, one message at a time. */
    public Outcome paced(Link link, long nanos) {
        long begin = begin();
        for (long due = begin; due - begin < nanos; due += intervalNanos) {
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            link.send(messages.next(System.nanoTime()));
            link.flush();
            sent++;
        }
        return end(begin);
    }

    /**
     * Sends as fast as messages arrive.
     *
     * @param window how many may be on their way
     */
    public Outcome full(Link link, long window, long nanos) {
        long begin = begin();
        long seen = 0;
        long seenAt = begin;
        long givenUp = 0;
        for (long now = begin; now - begin < nanos; now = System.nanoTime()) {
            long arrived = received.get();
            if (arrived != seen) {
                seen = arrived;
                seenAt = now;
            }
            if (sent - givenUp - arrived < window) {
                link.send(messages.next(now));
                sent++;
            } else {
                link.flush();
                LockSupport.parkNanos(PAUSE_NANOS);
                if (now - seenAt > GIVE_UP_NANOS) {
                    givenUp = sent - arrived;
                    seenAt = now;
                }
            }
        }
        link.flush();
        return end(begin);
    }

    private long begin() {
        sent = 0;
        received.set(0);
        latencies.reset();
        return System.nanoTime();
    }

    private Outcome end(long begin) {
        long nanos = System.nanoTime() - begin;
        long arrived = received.get();
        long seen = -1;
        for (long at = System.nanoTime(); received.get() < sent && System.nanoTime() - at < GIVE_UP_NANOS; ) {
            if (received.get() != seen) {
                seen = received.get();
                at = System.nanoTime();
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return new Outcome(latencies.getIntervalHistogram(), arrived, nanos, Math.max(0, sent - received.get()));
    }
}
