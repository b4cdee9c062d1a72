package dev.rafthttp.microraft.internal.node;

import static dev.rafthttp.microraft.internal.node.NodeMessage.Reply.REFUSED;

import dev.rafthttp.internal.concurrent.FatalErrors;
import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import io.microraft.statemachine.StateMachine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Serves the linearizable reads that a member accepts, wherever the leader is. It asks the leader for a <em>read
 * index</em>, which is the commit index at a moment when a quorum still followed that leader, and runs the queries once
 * this node has applied that far. Reads change nothing, so they are repeated freely. Confined to the node's executor.
 */
final class Reads {
    private final NodeLoop loop;
    private final RaftState state;
    private final Forwarding forwarding;
    private final ReadRounds rounds;
    private final StateMachine stateMachine;

    private final List<Call> waiting = new ArrayList<>();

    /**
     * The calls whose index was requested, oldest first. A reply serves every call that was waiting when its request was
     * sent, so a retry cancels nothing. A batch gains no call afterward, for which that index could be too old.
     */
    private final Deque<Batch> requested = new ArrayDeque<>();

    private final Queue<Indexed> indexed = new PriorityQueue<>(Comparator.comparingLong(Indexed::index));

    /** The latest request. It is repeated once it is refused or overdue, or its term has ended. */
    private long lastId;

    private int lastTerm;
    private long retryNanos;

    /** @param firstId the first request that was sent for these calls */
    private record Batch(List<Call> calls, long firstId) {}

    private record Indexed(List<Call> calls, long index) {}

    Reads(NodeLoop loop, Forwarding forwarding, ReadRounds rounds, StateMachine stateMachine) {
        this.loop = loop;
        this.forwarding = forwarding;
        this.rounds = rounds;
        this.stateMachine = stateMachine;
        state = loop.state();
    }

    void add(Call call) {
        waiting.add(call);
    }

    /** Requests an index for the reads that lack one. */
    void request() {
        boolean isRetryDue = !requested.isEmpty() && (lastTerm != state.term() || loop.now() - retryNanos >= 0);
        RaftEndpoint target = isRetryDue || !waiting.isEmpty() ? forwarding.target() : null;
        if (target != null) {
            requestFrom(target);
        }
        if (!requested.isEmpty() && retryNanos - loop.now() > 0) {
            loop.wakeAt(retryNanos);
        }
    }

    private void requestFrom(RaftEndpoint leader) {
        long id = forwarding.nextId();
        lastId = id;
        lastTerm = state.term();
        retryNanos = loop.now() + forwarding.replyNanos();
        if (!waiting.isEmpty()) {
            requested.add(new Batch(new ArrayList<>(waiting), id));
            waiting.clear();
        }
        if (leader.equals(state.localEndpoint())) {
            rounds.add(() -> onIndex(id, state.commitIndex()), refusal -> onIndex(id, REFUSED));
        } else {
            forwarding.send(leader, id, List.of());
        }
    }

    void onRequest(NodeMessage.Request request) {
        rounds.add(
                () -> forwarding.reply(request, state.commitIndex(), 0, ""),
                refusal -> forwarding.reply(request, REFUSED, 0, ""));
    }

    void onIndex(long id, long index) {
        if (index == REFUSED) {
            if (id == lastId) {
                retryNanos = loop.now();
                forwarding.onRefused(lastTerm);
                loop.requestPass();
            }
            return;
        }
        // IDs may wrap around. One outside this range belongs to an earlier process, or to a write that has timed out.
        while (!requested.isEmpty() && id - requested.element().firstId >= 0 && lastId - id >= 0) {
            indexed.add(new Indexed(requested.remove().calls, index));
        }
    }

    /** Runs the queries whose index the node has applied. One that throws fails alone. */
    void answer() {
        long applied = state.lastApplied();
        while (!indexed.isEmpty() && indexed.element().index <= applied) {
            for (Call call : indexed.remove().calls) {
                if (!call.releaseIfDone()) {
                    call.complete(applied, run(call, applied));
                }
            }
        }
    }

    private @Nullable Object run(Call call, long applied) {
        try {
            return stateMachine.runOperation(applied, call.operation());
        } catch (Throwable failure) {
            FatalErrors.report(failure);
            return failure;
        }
    }

    /** Forgets the calls that have timed out. */
    void purge() {
        waiting.removeIf(Call::releaseIfDone);
        requested.removeIf(batch -> isEmptyAfterPurge(batch.calls));
        indexed.removeIf(batch -> isEmptyAfterPurge(batch.calls));
    }

    private static boolean isEmptyAfterPurge(List<Call> calls) {
        calls.removeIf(Call::releaseIfDone);
        return calls.isEmpty();
    }

    void onTermination(String reason) {
        requested.forEach(batch -> waiting.addAll(batch.calls));
        indexed.forEach(batch -> waiting.addAll(batch.calls));
        requested.clear();
        indexed.clear();
        waiting.forEach(call -> call.abort(reason, null));
        waiting.clear();
    }
}
