package dev.rafthttp.nemesis.faults;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Lane;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** An installed fault rule, together with its counters and per-link state. Thread-safe. */
final class ActiveRule {
    /**
     * Maximum number of directed links that are tracked separately. The rules of a plan share this limit equally. A
     * limit is needed because a forwarded proposal can contain any sender ID. At about 125 bytes per link, the tracked
     * state uses at most 3% of the heap.
     */
    static final int MAX_DIRECTIONS = (int) Math.min(1 << 16, MemoryBudget.HEAP_BYTES >> 12);

    private final FaultRule rule;
    private final long seed;
    private final int number;
    private final int maxDirections;
    private final Map<DirectedLink, DirectionState> directions = new ConcurrentHashMap<>();

    /** The state shared by all directed links that are first seen after the limit is reached. */
    private final DirectionState shared;

    private final LongAdder matched = new LongAdder();
    private final AtomicLong applied = new AtomicLong();
    private final LongAdder overflowed = new LongAdder();

    private static final class DirectionState {
        /**
         * Each directed link has its own random number generator, so that traffic on one link does not affect the
         * faults on another.
         */
        private final SplittableRandom random;

        /** Earliest time at which the throttle allows the next message. */
        @GuardedBy("this") private long freeNanos = System.nanoTime();

        DirectionState(long seed) {
            random = new SplittableRandom(seed);
        }

        synchronized double nextRandom() {
            return random.nextDouble();
        }

        synchronized long reserve(long nowNanos, long neededNanos) {
            if (freeNanos - nowNanos < 0) {
                freeNanos = nowNanos;
            }
            freeNanos += neededNanos;
            return freeNanos - nowNanos;
        }
    }

    /**
     * @param number the rule's index in its plan
     * @param ruleCount the number of rules in the plan
     */
    ActiveRule(FaultRule rule, long seed, int number, int ruleCount) {
        this.rule = rule;
        this.seed = seed;
        this.number = number;
        maxDirections = MAX_DIRECTIONS / ruleCount;
        shared = new DirectionState(Objects.hash(seed, number));
    }

    FaultRule rule() {
        return rule;
    }

    private DirectionState of(RoutedMessage message) {
        DirectedLink direction = DirectedLink.of(message);
        // The size check is not atomic, so each concurrent caller may add one entry beyond the limit.
        if (directions.size() >= maxDirections) {
            return directions.getOrDefault(direction, shared);
        }
        return directions.computeIfAbsent(
                direction, key -> new DirectionState(Objects.hash(seed, number, key.from(), key.to())));
    }

    /** Returns whether to apply the fault to a message, and updates the counters. */
    boolean fires(RoutedMessage message, String type, Lane lane) {
        if (!rule.matches(message, type, lane)) {
            return false;
        }
        matched.increment();
        return of(message).nextRandom() < rule.probability()
                && applied.getAndUpdate(done -> Math.min(done + 1, rule.limit())) < rule.limit();
    }

    /** Returns the configured delay plus random jitter. */
    long delayNanos(RoutedMessage message) {
        return rule.delay().toNanos()
                + (long) (rule.jitter().toNanos() * of(message).nextRandom());
    }

    /** Reserves bandwidth for a message and returns how long the message must wait. */
    long throttleNanos(RoutedMessage message) {
        double seconds = (double) message.message().getSerializedSize() / rule.bytesPerSecond();
        return of(message).reserve(System.nanoTime(), (long) (seconds * TimeUnit.SECONDS.toNanos(1)));
    }

    /** Counts a message that was dropped because the delay queue is full. */
    void overflowed() {
        overflowed.increment();
    }

    RuleDocument document() {
        return RuleDocument.of(rule, matched.sum(), applied.get(), overflowed.sum());
    }
}
