package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The most recent elections in all groups, and the results that have yet to be reported. Thread-safe. No other lock is
 * acquired while holding this object's lock.
 */
final class Timeline {

    /**
     * Number of elections to retain. The limit keeps the status response small, which matters because the dashboard
     * polls it every second.
     */
    static final int MAX_ELECTIONS = 32;

    /** The elections that one failure causes end within a typical election timeout of each other. */
    private static final long QUIET = TimeUnit.SECONDS.toNanos(1);

    /** How long a summary may wait while further groups keep electing. */
    private static final long MAX_DELAY = TimeUnit.SECONDS.toNanos(5);

    @GuardedBy("this") private final Deque<ObservedElection> elections = new ArrayDeque<>();

    private final LongAdder won = new LongAdder();

    /** The unreported results of group 0. */
    @GuardedBy("this") private final Deque<RaftStatus.Election> results = new ArrayDeque<>();

    /** The unreported results of the other groups, and the last of them. */
    @GuardedBy("this") private Succession groupResults = new Succession();

    @GuardedBy("this") private RaftStatus.@Nullable Election lastGroupResult;

    @GuardedBy("this") private long firstGroupResultAt;

    @GuardedBy("this") private long lastGroupResultAt;

    /** Won elections, oldest first, and a summary of further ones. */
    record Results(List<RaftStatus.Election> single, Optional<Succession> summary) {}

    synchronized void add(ObservedElection election) {
        elections.addFirst(election);
        if (elections.size() > MAX_ELECTIONS) {
            elections.removeLast();
        }
    }

    synchronized void remove(ObservedElection election) {
        elections.remove(election);
    }

    /** Counts a successful election, and keeps it for {@link #takeResults}. */
    synchronized void won(RaftStatus.Election election, long now) {
        won.increment();
        if (election.group().equals("0")) {
            results.add(election);
            if (results.size() > MAX_ELECTIONS) {
                results.remove();
            }
            return;
        }
        if (lastGroupResult == null) {
            firstGroupResultAt = now;
        }
        lastGroupResult = election;
        lastGroupResultAt = now;
        groupResults.add(election.winner().orElseThrow(), election.leaderlessSeconds());
    }

    /** Removes and returns the results that are due. Those of many groups wait until they can be summed up. */
    synchronized Results takeResults(long now) {
        List<RaftStatus.Election> single = new ArrayList<>(results);
        results.clear();
        Optional<Succession> summary = Optional.empty();
        if (lastGroupResult != null && (now - lastGroupResultAt >= QUIET || now - firstGroupResultAt >= MAX_DELAY)) {
            if (groupResults.elections() == 1) {
                single.add(lastGroupResult);
            } else {
                summary = Optional.of(groupResults);
            }
            groupResults = new Succession();
            lastGroupResult = null;
        }
        return new Results(single, summary);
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
