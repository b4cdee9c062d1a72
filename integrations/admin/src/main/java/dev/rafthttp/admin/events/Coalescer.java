package dev.rafthttp.admin.events;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces frequent occurrences into rate-limited events. The first occurrence of a subject is emitted immediately;
 * later ones are merged into at most one event per interval. Subjects are kept until {@link #forget} is called, so
 * their number must be small.
 *
 * <p>Thread-safe. The listener is invoked without holding the lock.
 *
 * @param <S> the subject type
 * @param <T> the occurrence type
 */
public final class Coalescer<S, T> {
    private final long intervalMillis;
    private final BinaryOperator<T> merge;
    private final Listener<S, T> listener;

    @GuardedBy("this") private final Map<S, Tally<T>> tallies = new HashMap<>();

    private static final class Tally<T> {
        private long total;
        private long count;
        private @Nullable T pending;
        private Instant time = Instant.EPOCH;
        private boolean isScheduled;
    }

    /** Receives coalesced events. */
    @FunctionalInterface
    public interface Listener<S, T> {
        /**
         * Called for each coalesced event.
         *
         * @param count the number of occurrences since the subject's previous event
         * @param total the number of occurrences since startup
         * @param merged the merged occurrences since the previous event
         * @param time when the last of them occurred, which may be a whole interval ago
         */
        void onEvent(S subject, long count, long total, T merged, Instant time);
    }

    /** Runs a task after a delay. */
    @FunctionalInterface
    public interface Later {
        void run(Runnable task, long delayMillis);
    }

    /** Creates a coalescer that reports the most recent occurrence in each event. */
    public Coalescer(long intervalMillis, Listener<S, T> listener) {
        this(intervalMillis, (older, newer) -> newer, listener);
    }

    /** @param merge merges a new occurrence into the pending one; called while holding the lock */
    public Coalescer(long intervalMillis, BinaryOperator<T> merge, Listener<S, T> listener) {
        this.intervalMillis = intervalMillis;
        this.merge = merge;
        this.listener = listener;
    }

    /** Records an occurrence. Uses {@code later} to schedule the next flush. */
    public void add(S subject, T occurrence, Later later) {
        Tally<T> tally;
        synchronized (this) {
            tally = tallies.computeIfAbsent(subject, any -> new Tally<>());
            tally.total++;
            tally.count++;
            tally.time = Instant.now();
            tally.pending = tally.pending == null ? occurrence : merge.apply(tally.pending, occurrence);
            if (tally.isScheduled) {
                return;
            }
            tally.isScheduled = true;
        }
        flush(subject, tally, later);
    }

    /** Emits the pending event, if any, and schedules the next flush. */
    private void flush(S subject, Tally<T> tally, Later later) {
        T merged;
        long count;
        long total;
        Instant time;
        synchronized (this) {
            merged = tally.pending;
            if (merged == null) {
                tally.isScheduled = false;
                return;
            }
            count = tally.count;
            total = tally.total;
            time = tally.time;
            tally.pending = null;
            tally.count = 0;
        }
        try {
            listener.onEvent(subject, count, total, merged, time);
            later.run(() -> flush(subject, tally, later), intervalMillis);
        } catch (RuntimeException | Error e) {
            synchronized (this) {
                tally.isScheduled = false;
            }
            throw e;
        }
    }

    /** Discards the totals of the matching subjects. Their pending events are still emitted. */
    public synchronized void forget(Predicate<S> subjects) {
        tallies.keySet().removeIf(subjects);
    }

    /** Returns the total number of occurrences per subject. */
    public synchronized Map<S, Long> totals() {
        Map<S, Long> totals = new HashMap<>();
        tallies.forEach((subject, tally) -> totals.put(subject, tally.total));
        return totals;
    }
}
