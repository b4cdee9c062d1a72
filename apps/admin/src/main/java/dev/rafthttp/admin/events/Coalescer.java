package dev.rafthttp.admin.events;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Combines occurrences, of which there may be thousands per second, into few events. The first occurrence of a subject
 * becomes an event at once; after that there is at most one event per interval. Subjects are never forgotten, so there
 * must be few. Thread-safe; its lock is not held while the listener runs.
 *
 * @param <S> the subject of an occurrence
 * @param <T> an occurrence
 */
public final class Coalescer<S, T> {
    private final long intervalMillis;
    private final BinaryOperator<T> merge;
    private final Listener<S, T> listener;
    private final Map<S, Tally<T>> tallies = new HashMap<>();

    private static final class Tally<T> {
        private long total;
        private long count;
        private @Nullable T pending;
        private boolean isScheduled;
    }

    /** Receives the events. */
    @FunctionalInterface
    public interface Listener<S, T> {
        /**
         * Receives one event.
         *
         * @param count occurrences since the subject's last event
         * @param total occurrences since the start
         * @param merged the occurrences since the last event
         */
        void onEvent(S subject, long count, long total, T merged);
    }

    /** Runs a task after a delay. */
    @FunctionalInterface
    public interface Later {
        void run(Runnable task, long delayMillis);
    }

    /** A coalescer whose events carry the newest occurrence. */
    public Coalescer(long intervalMillis, Listener<S, T> listener) {
        this(intervalMillis, (older, newer) -> newer, listener);
    }

    /** @param merge adds an occurrence to the earlier ones; runs under the lock */
    public Coalescer(long intervalMillis, BinaryOperator<T> merge, Listener<S, T> listener) {
        this.intervalMillis = intervalMillis;
        this.merge = merge;
        this.listener = listener;
    }

    /** Records an occurrence. {@code later} schedules the event for further ones. */
    public void add(S subject, T occurrence, Later later) {
        Tally<T> tally;
        synchronized (this) {
            tally = tallies.computeIfAbsent(subject, any -> new Tally<>());
            tally.total++;
            tally.count++;
            tally.pending = tally.pending == null ? occurrence : merge.apply(tally.pending, occurrence);
            if (tally.isScheduled) {
                return;
            }
            tally.isScheduled = true;
        }
        flush(subject, tally, later);
    }

    /** Emits what is pending and schedules itself again, until nothing is. */
    private void flush(S subject, Tally<T> tally, Later later) {
        T merged;
        long count;
        long total;
        synchronized (this) {
            merged = tally.pending;
            if (merged == null) {
                tally.isScheduled = false;
                return;
            }
            count = tally.count;
            total = tally.total;
            tally.pending = null;
            tally.count = 0;
        }
        try {
            listener.onEvent(subject, count, total, merged);
            later.run(() -> flush(subject, tally, later), intervalMillis);
        } catch (RuntimeException | Error e) {
            synchronized (this) {
                tally.isScheduled = false;
            }
            throw e;
        }
    }

    /** How many occurrences there were, by subject. */
    public synchronized Map<S, Long> totals() {
        Map<S, Long> totals = new HashMap<>();
        tallies.forEach((subject, tally) -> totals.put(subject, tally.total));
        return totals;
    }
}
