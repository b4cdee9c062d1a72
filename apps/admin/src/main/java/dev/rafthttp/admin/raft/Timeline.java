package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The newest elections of all groups. Any thread. Guarded by its own lock, under which no other is taken. */
final class Timeline {

    /** They are part of a status that the dashboard reads every second. */
    static final int MAX_ELECTIONS = 32;

    private final Deque<ObservedElection> elections = new ArrayDeque<>();
    private final LongAdder won = new LongAdder();

    /** @param silentNanos since the last message of the previous leader */
    ObservedElection begin(long group, @Nullable MemberId previousLeader, long silentNanos) {
        ObservedElection election = new ObservedElection(group, previousLeader, silentNanos);
        synchronized (this) {
            elections.addFirst(election);
            if (elections.size() > MAX_ELECTIONS) {
                elections.removeLast();
            }
        }
        return election;
    }

    /** A leader has begun a new term. */
    void won() {
        won.increment();
    }

    long wonCount() {
        return won.sum();
    }

    /** The newest first. */
    List<RaftStatus.Election> status() {
        List<ObservedElection> all;
        synchronized (this) {
            all = List.copyOf(elections);
        }
        return all.stream().map(ObservedElection::status).toList();
    }
}
