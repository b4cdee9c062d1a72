package dev.rafthttp.admin.events;

import java.util.HashMap;
import java.util.Map;

/**
 * Combines occurrences, of which there may be thousands per second, into few events. The first occurrence of a subject
 * becomes an event at once. After that, there is at most one event per interval, which tells how many there were since
 * the last. Subjects are never forgotten, so there must be few.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while an event is told.
 *
 * @param <S> the subject of an occurrence
 * @param <T> an occurrence
 */
public final class Repeated<S, T> {
    private final long intervalMillis;
    private final Told<S, T> told;
    private final Map<S, Long> totals = new HashMap<>();

    /** What has not been told yet, for each subject that had an event within the last interval. */
    private final Map<S, Untold<T>> untold = new HashMap<>();

    private record Untold<T>(long count, T last) {}

    /** Receives the events. */
    @FunctionalInterface
    public interface Told<S, T> {
        /**
         * Receives one event.
         *
         * @param count how many occurrences there were since the subject's last event
         * @param total how many there were since the start
         * @param last the newest occurrence
         */
        void tell(S subject, long count, long total, T last);
    }

    /** Runs a task later. */
    @FunctionalInterface
    public interface Later {
        void run(Runnable task, long delayMillis);
    }

    /** @param intervalMillis the time between two events of one subject */
    public Repeated(long intervalMillis, Told<S, T> told) {
        this.intervalMillis = intervalMillis;
        this.told = told;
    }

    /**
     * Counts an occurrence.
     *
     * @param later runs the task that tells of further occurrences
     */
    public void add(S subject, T thing, Later later) {
        boolean isFirst;
        synchronized (this) {
            totals.merge(subject, 1L, Long::sum);
            Untold<T> before = untold.get(subject);
            isFirst = before == null;
            untold.put(subject, new Untold<>(before == null ? 1 : before.count() + 1, thing));
        }
        if (isFirst) {
            tell(subject, later);
        }
    }

    /** Tells what has not been told yet, and schedules itself again. Stops when there was nothing to tell. */
    private void tell(S subject, Later later) {
        Untold<T> some;
        long total;
        synchronized (this) {
            total = totals.getOrDefault(subject, 0L);
            some = untold.get(subject);
            if (some == null || some.count() == 0) {
                untold.remove(subject);
                return;
            }
            untold.put(subject, new Untold<>(0, some.last()));
        }
        try {
            told.tell(subject, some.count(), total, some.last());
            later.run(() -> tell(subject, later), intervalMillis);
        } catch (RuntimeException | Error e) {
            // Nothing will call this method for the subject. So its next occurrence counts as a first one.
            synchronized (this) {
                untold.remove(subject);
            }
            throw e;
        }
    }

    /** How many occurrences there were, by subject. */
    public synchronized Map<S, Long> totals() {
        return new HashMap<>(totals);
    }
}
