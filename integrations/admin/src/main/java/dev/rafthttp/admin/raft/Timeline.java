package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** The most recent elections in all groups. Thread-safe. No other lock is acquired while holding this object's lock. */
final class Timeline {

    /**
     * Number of elections to retain. The limit keeps the status response small, which matters because the dashboard
     * polls it every second.
     */
    static final int MAX_ELECTIONS = 32;

    @GuardedBy("this") private final Deque<ObservedElection> elections = new ArrayDeque<>();

    private final LongAdder won = new LongAdder();

    synchronized void add(ObservedElection election) {
        elections.addFirst(election);
        if (elections.size() > MAX_ELECTIONS) {
            elections.removeLast();
        }
    }

    synchronized void remove(ObservedElection election) {
        elections.remove(election);
    }

    /** Counts a successful election. */
    void won() {
        won.increment();
    }

    long wonCount() {
        return won.sum();
    }

    /** Returns the elections, newest first. */
    List<RaftStatus.Election> status() {
        List<ObservedElection> all;
        synchronized (this) {
            all = List.copyOf(elections);
        }
        return all.stream().map(ObservedElection::status).toList();
    }
}
