package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.internal.concurrent.FatalErrors;
import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import io.microraft.statemachine.StateMachine;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Serves the linearizable reads that a member accepts, wherever the leader is. It asks the leader for a <em>read
 * index</em>, which is the commit index at a moment when a quorum still followed that leader, and runs the queries once
 * this node has applied that far. Reads change nothing, so they are repeated freely. Confined to the node's executor.
 */
final class Reads {
    private static final long REFUSED = -1;

    private final NodeLoop loop;
    private final RaftState state;
    private final Forwarding forwarding;
    private final ReadRounds rounds;
    private final StateMachine stateMachine;

    private final List<Call> waiting = new ArrayList<>();

    /** By request ID. A batch gains no call after its request, whose index could be too old for a later one. */
    private final Map<Long, Batch> requested = new LinkedHashMap<>();

    private final Queue<Indexed> indexed = new PriorityQueue<>(Comparator.comparingLong(Indexed::index));

    private record Batch(List<Call> calls, int term, long sentNanos) {}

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
        retryOverdue();
        RaftEndpoint target = waiting.isEmpty() ? null : forwarding.target();
        if (target == null) {
            return;
        }
        long id = forwarding.nextId();
        requested.put(id, new Batch(new ArrayList<>(waiting), state.term(), loop.now()));
        waiting.clear();
        loop.wakeAt(loop.now() + forwarding.replyNanos());
        if (target.equals(state.localEndpoint())) {
            rounds.add(() -> onIndex(id, state.commitIndex()), refusal -> onIndex(id, REFUSED));
        } else {
            forwarding.send(target, id, List.of());
        }
    }

    private void retryOverdue() {
        for (Iterator<Batch> batches = requested.values().iterator(); batches.hasNext(); ) {
            Batch oldest = batches.next();
            long due = oldest.sentNanos + forwarding.replyNanos();
            if (oldest.term == state.term() && loop.now() - due < 0) {
                loop.wakeAt(due);
                return;
            }
            batches.remove();
            waiting.addAll(oldest.calls);
        }
    }

    void onRequest(NodeMessage.Request request) {
        rounds.add(
                () -> forwarding.reply(request, state.commitIndex(), 0, ""),
                refusal -> forwarding.reply(request, REFUSED, 0, ""));
    }

    void onIndex(long id, long index) {
        Batch batch = requested.remove(id);
        if (batch == null) {
            return;
        }
        if (index == REFUSED) {
            waiting.addAll(batch.calls);
            forwarding.onRefused(batch.term);
            loop.requestPass();
        } else {
            indexed.add(new Indexed(batch.calls, index));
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
        requested.values().removeIf(batch -> isEmptyAfterPurge(batch.calls));
        indexed.removeIf(batch -> isEmptyAfterPurge(batch.calls));
    }

    private static boolean isEmptyAfterPurge(List<Call> calls) {
        calls.removeIf(Call::releaseIfDone);
        return calls.isEmpty();
    }

    void onTermination(String reason) {
        requested.values().forEach(batch -> waiting.addAll(batch.calls));
        indexed.forEach(batch -> waiting.addAll(batch.calls));
        requested.clear();
        indexed.clear();
        waiting.forEach(call -> call.abort(reason, null));
        waiting.clear();
    }
}
