package dev.rafthttp.admin.faults;

import dev.rafthttp.Lane;
import dev.rafthttp.admin.json.RoutedMessage;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** A rule at work: its chance in each direction, and what it has done. Any thread. */
final class ActiveRule {
    private final FaultRule rule;
    private final long seed;
    private final int number;
    private final Map<Direction, OneDirection> directions = new ConcurrentHashMap<>();
    private final LongAdder matched = new LongAdder();
    private final AtomicLong applied = new AtomicLong();
    private final LongAdder overflowed = new LongAdder();

    /** The messages of one direction for which the rule is. */
    private static final class OneDirection {
        /** One per direction, so that a seed gives the same faults however the directions interleave. */
        private final SplittableRandom random;

        /** When the next message may be sent, if the direction is throttled. Guarded by this. */
        private long freeNanos = System.nanoTime();

        OneDirection(long seed) {
            random = new SplittableRandom(seed);
        }

        /** A number from 0 to less than 1. */
        synchronized double nextRandom() {
            return random.nextDouble();
        }

        synchronized long reserve(long nowNanos, long neededNanos) {
            freeNanos = (freeNanos - nowNanos > 0 ? freeNanos : nowNanos) + neededNanos;
            return freeNanos - nowNanos;
        }
    }

    /** @param number the place of the rule in its plan */
    ActiveRule(FaultRule rule, long seed, int number) {
        this.rule = rule;
        this.seed = seed;
        this.number = number;
    }

    FaultRule rule() {
        return rule;
    }

    private OneDirection of(RoutedMessage message) {
        return directions.computeIfAbsent(
                Direction.of(message), key -> new OneDirection(Objects.hash(seed, number, key.from(), key.to())));
    }

    /** Whether a message gets this rule's fault. */
    boolean hit(RoutedMessage message, String type, Lane lane) {
        if (!rule.isFor(message, type, lane)) {
            return false;
        }
        matched.increment();
        return of(message).nextRandom() < rule.probability()
                && applied.getAndUpdate(done -> Math.min(done + 1, rule.limit())) < rule.limit();
    }

    /** How long to delay a message. */
    long delayNanos(RoutedMessage message) {
        return rule.delay().toNanos()
                + (long) (rule.jitter().toNanos() * of(message).nextRandom());
    }

    /** How long a message has to wait so that its direction has no more bytes per second than allowed. */
    long throttleNanos(RoutedMessage message) {
        double seconds = (double) message.message().getSerializedSize() / rule.bytesPerSecond();
        return of(message).reserve(System.nanoTime(), (long) (seconds * TimeUnit.SECONDS.toNanos(1)));
    }

    /** A message was dropped because too many are delayed. */
    void overflowed() {
        overflowed.increment();
    }

    RuleDocument document() {
        return RuleDocument.of(rule, matched.sum(), applied.get(), overflowed.sum());
    }
}
