package dev.rafthttp.microraft.internal.node;

import com.google.protobuf.ByteString;
import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.state.RaftState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Replicates the writes that a member accepts, wherever the leader is. The leader only says at which index and term it
 * has appended an operation, and the result comes from this node's own state machine. An operation is sent again only
 * after the leader has refused it. Confined to the node's executor.
 */
final class Writes {
    /** Without groups, forwarded writes share a lane with votes and responses, so few bytes may be ahead of those. */
    private static final long WINDOW_BYTES = 256 << 10;

    /** A large write that was refused waits as long as it would take at 10 MB/s, which bounds what its retries waste. */
    private static final long RETRY_NANOS_PER_BYTE = 100;

    private static final int MAX_EARLY_RESULTS = 4096;

    private final NodeLoop loop;
    private final RaftState state;
    private final Forwarding forwarding;
    private final Operations operations;
    private final RetainedLog log;
    private final LongFunction<HeapBudget.@Nullable Reservation> memory;

    private final Deque<Call> waiting = new ArrayDeque<>();

    /** The large writes that the leader has refused. Smaller ones overtake them meanwhile. */
    private final List<Deferred> deferred = new ArrayList<>();

    /** The requests without a reply, by ID, oldest first. */
    private final Map<Long, Batch> sent = new LinkedHashMap<>();

    private final Queue<Appended> appended = new PriorityQueue<>(Comparator.comparingLong(Appended::index));

    /** How often each operation occurs in {@link #sent}. */
    private final Map<ByteString, Integer> sentOperations = new HashMap<>();

    /** The results of the entries that look like an operation in {@link #sent}, whose reply may be late. By index. */
    private final NavigableMap<Long, Applied> earlyResults = new TreeMap<>();

    private int appliedTerm;

    /** The last term whose leader has announced its departure. */
    private int departedTerm = -1;

    private NodeMessage.@Nullable Departure unconfirmed;

    private record Batch(List<Call> calls, int term, long bytes, long sentNanos) {}

    /** @param isLocal whether this node has appended it, and so holds its memory until the entry's fate is known */
    private record Appended(Call call, long index, int term, boolean isLocal) {}

    private record Deferred(Call call, int term, long retryNanos) {}

    private record Applied(int term, @Nullable Object result) {}

    Writes(
            NodeLoop loop,
            Forwarding forwarding,
            Operations operations,
            RetainedLog log,
            LongFunction<HeapBudget.@Nullable Reservation> memory) {
        this.loop = loop;
        this.forwarding = forwarding;
        this.operations = operations;
        this.log = log;
        this.memory = memory;
        state = loop.state();
    }

    void add(Call call) {
        waiting.add(call);
    }

    void advance() {
        settle();
        confirmDeparture();
        deferred.removeIf(this::resumeIfDue);
        RaftEndpoint target = waiting.isEmpty() || state.term() <= departedTerm ? null : forwarding.target();
        if (target == null) {
            return;
        }
        if (target.equals(state.localEndpoint())) {
            appendWaiting();
        } else {
            forwardWaiting(target);
        }
    }

    private boolean resumeIfDue(Deferred write) {
        if (write.term == state.term() && loop.now() - write.retryNanos < 0) {
            loop.wakeAt(write.retryNanos);
            return false;
        }
        waiting.add(write.call);
        return true;
    }

    void onDeparture(NodeMessage.Departure departure) {
        departedTerm = Math.max(departedTerm, departure.term());
        unconfirmed = departure;
    }

    private void confirmDeparture() {
        NodeMessage.Departure departure = unconfirmed;
        if (departure != null && sent.values().stream().noneMatch(batch -> batch.term == departure.term())) {
            unconfirmed = null;
            forwarding.confirm(departure);
        }
    }

    private void appendWaiting() {
        for (Call call = waiting.peek(); call != null; waiting.remove(), call = waiting.peek()) {
            if (!call.expose()) {
                call.reservation().release();
            } else if (!append(call)) {
                call.withhold();
                forwarding.onRefused(state.term());
                loop.requestPass();
                return;
            }
        }
    }

    private boolean append(Call call) {
        if (!operations.hasRoom() || !loop.raft().canReplicateNewOperation(call.payload())) {
            return false;
        }
        // Recorded first, because a sole voter without a store applies the entry at once.
        Appended entry = new Appended(call, state.log().lastLogOrSnapshotIndex() + 1, state.term(), true);
        appended.add(entry);
        // The call keeps its own payload, because the log releases this one.
        boolean isAppended = operations.append(
                new Payload(call.payload().bytes()),
                (result, failure) -> call.reservation().release());
        if (!isAppended) {
            appended.remove(entry);
        }
        return isAppended;
    }

    private void forwardWaiting(RaftEndpoint leader) {
        long now = loop.now();
        long room = WINDOW_BYTES;
        for (Batch batch : sent.values()) {
            if (now - batch.sentNanos < forwarding.replyNanos()) {
                room -= batch.bytes;
                loop.wakeAt(batch.sentNanos + forwarding.replyNanos());
            }
        }
        long maxBytes = Math.min(WINDOW_BYTES / 2, forwarding.maxRequestBytes(leader));
        while (room > 0 && !waiting.isEmpty()) {
            List<Call> calls = new ArrayList<>();
            long bytes = 0;
            while (!waiting.isEmpty()
                    && (bytes == 0 || bytes + waiting.element().payload().size() <= maxBytes)) {
                Call call = waiting.remove();
                if (call.expose()) {
                    calls.add(call);
                    bytes += call.payload().size();
                    sentOperations.merge(call.payload().bytes(), 1, Integer::sum);
                } else {
                    call.reservation().release();
                }
            }
            if (!calls.isEmpty()) {
                long id = forwarding.nextId();
                sent.put(id, new Batch(calls, state.term(), bytes, now));
                forwarding.send(leader, id, calls.stream().map(Call::payload).toList());
                room -= bytes;
            }
        }
        if (!waiting.isEmpty()) {
            loop.wakeAt(now + forwarding.replyNanos());
        }
    }

    /** Appends another member's operations in order, up to the first that it must refuse. */
    void onRequest(NodeMessage.Request request) {
        long first = state.log().lastLogOrSnapshotIndex() + 1;
        int count = 0;
        String error = "";
        // Only in the request's term, because the sender identifies its entries by that term.
        if (state.role() == RaftRole.LEADER && request.term() == state.term()) {
            try {
                while (count < request.operations().size()
                        && appendForwarded(request.operations().get(count))) {
                    count++;
                }
            } catch (IllegalArgumentException invalid) {
                error = String.valueOf(invalid.getMessage());
            }
        }
        forwarding.reply(request, first, count, error);
    }

    private boolean appendForwarded(Payload operation) {
        operations.check(operation);
        HeapBudget.Reservation reservation = memory.apply(operation.size());
        return reservation != null && operations.append(operation, (result, failure) -> reservation.release());
    }

    /** Returns whether the reply was for a write. */
    boolean onReply(NodeMessage.Reply reply) {
        Batch batch = sent.remove(reply.id());
        if (batch == null) {
            return false;
        }
        log.sync();
        for (int i = batch.calls.size() - 1; i >= 0; i--) {
            Call call = batch.calls.get(i);
            if (i < reply.count()) {
                appended.add(new Appended(call, reply.index() + i, batch.term, false));
            } else if (i == reply.count() && !reply.error().isEmpty()) {
                call.complete(0, new IllegalArgumentException(reply.error()));
            } else if (call.payload().size() > WINDOW_BYTES) {
                call.withhold();
                deferred.add(new Deferred(
                        call, batch.term, loop.now() + call.payload().size() * RETRY_NANOS_PER_BYTE));
            } else {
                call.withhold();
                waiting.addFirst(call);
                forwarding.onRefused(batch.term);
            }
        }
        settleThrough(state.lastApplied());
        if (batch.term < appliedTerm) {
            failSuperseded();
        }
        forget(batch);
        return true;
    }

    private void forget(Batch batch) {
        for (Call call : batch.calls) {
            sentOperations.computeIfPresent(call.payload().bytes(), (bytes, count) -> count == 1 ? null : count - 1);
        }
        if (sent.isEmpty()) {
            earlyResults.clear();
        }
    }

    /** Called for each operation that the state machine has applied. */
    void onApplied(long index, Payload operation, @Nullable Object result) {
        if (appended.isEmpty() && sent.isEmpty()) {
            return;
        }
        int term = state.log().getLogEntry(index).getTerm();
        boolean isClaimed = false;
        settleThrough(index - 1);
        while (!appended.isEmpty() && appended.element().index == index) {
            Appended write = appended.remove();
            isClaimed |= write.term == term;
            finish(write, new Applied(term, result));
        }
        if (!isClaimed && !sent.isEmpty() && sentOperations.containsKey(operation.bytes())) {
            earlyResults.put(index, new Applied(term, result));
            if (earlyResults.size() > MAX_EARLY_RESULTS) {
                earlyResults.pollFirstEntry();
            }
        }
    }

    private void finish(Appended write, Applied applied) {
        if (applied.term == write.term) {
            write.call.complete(write.index, applied.result);
        } else {
            failAsOverwritten(write);
        }
    }

    private void failAsOverwritten(Appended write) {
        write.call.withhold();
        write.call.abort("a new leader has discarded the write", state.leader());
    }

    /** Finishes the writes whose index the node has passed. One that a snapshot has skipped has no result here. */
    private void settleThrough(long applied) {
        while (!appended.isEmpty() && appended.element().index <= applied) {
            Appended write = appended.remove();
            log.sync();
            Applied early = earlyResults.remove(write.index);
            int term = log.termAt(write.index);
            if (early != null) {
                finish(write, early);
            } else if (term != RetainedLog.UNKNOWN_TERM && term != write.term) {
                failAsOverwritten(write);
            } else {
                write.call.abort("", state.leader());
            }
        }
    }

    private void settle() {
        settleThrough(state.lastApplied());
        int term = log.termAt(state.lastApplied());
        if (term > appliedTerm) {
            appliedTerm = term;
            failSuperseded();
        }
        // A former leader that has not replied by now is gone. It may have appended the writes before.
        removeBatches(batch -> {
            long due = batch.sentNanos + forwarding.replyNanos();
            if (batch.term >= appliedTerm) {
                return false;
            }
            loop.wakeAt(due);
            return loop.now() - due >= 0;
        });
    }

    /** Terms never decrease within a log, so no entry of an earlier term can follow the one that was applied last. */
    private void failSuperseded() {
        List<Appended> superseded =
                appended.stream().filter(write -> write.term < appliedTerm).toList();
        appended.removeIf(write -> write.term < appliedTerm);
        superseded.forEach(this::failAsOverwritten);
    }

    private void removeBatches(Predicate<Batch> isLost) {
        for (Iterator<Batch> batches = sent.values().iterator(); batches.hasNext(); ) {
            Batch batch = batches.next();
            if (isLost.test(batch)) {
                batches.remove();
                batch.calls.forEach(call -> call.abort("", state.leader()));
                forget(batch);
            }
        }
    }

    /** Forgets the calls that have timed out. */
    void purge() {
        waiting.removeIf(Call::releaseIfDone);
        deferred.removeIf(write -> write.call.releaseIfDone());
        appended.removeIf(write -> !write.isLocal && write.call.releaseIfDone());
        removeBatches(batch -> batch.calls.stream().allMatch(Call::releaseIfDone));
    }

    void onTermination(String reason) {
        deferred.forEach(write -> waiting.add(write.call));
        deferred.clear();
        waiting.forEach(call -> call.abort(reason, null));
        waiting.clear();
        appended.forEach(write -> write.call.abort(reason, null));
        appended.clear();
        removeBatches(batch -> true);
    }
}
