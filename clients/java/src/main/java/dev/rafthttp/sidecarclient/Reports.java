package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies Raft of drops, snapshot results and member removal. The callbacks run on an executor, so they never run
 * inside {@code send} or under a lock. Thread-safe.
 */
final class Reports {
    private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

    private final RaftCallback callback;
    private final Executor executor;
    private final LongAdder droppedMessages = new LongAdder();
    private final AtomicBoolean isRemoved = new AtomicBoolean();

    /** Identifies the callbacks that are queued on the executor, so that duplicates can be coalesced. */
    private final Set<Object> queued = ConcurrentHashMap.newKeySet();

    private record Drop(MemberId peer, long group, DropReason reason) {}

    Reports(RaftCallback callback, Executor executor) {
        this.callback = callback;
        this.executor = executor;
    }

    void unreachable(MemberId peer) {
        coalesce(peer, raft -> raft.reportUnreachable(peer));
    }

    void groupDropped(MemberId peer, long group, DropReason reason) {
        coalesce(new Drop(peer, group, reason), raft -> raft.reportDropped(peer, group, reason));
    }

    /** Counts and reports a dropped outgoing message. */
    void dropped(Envelope envelope, DropReason reason) {
        droppedMessages.increment();
        if (envelope.group() == Envelope.NO_GROUP || reason == DropReason.UNREACHABLE) {
            unreachable(envelope.peer());
        } else {
            groupDropped(envelope.peer(), envelope.group(), reason);
        }
    }

    long droppedMessages() {
        return droppedMessages.sum();
    }

    void snapshot(Envelope snapshot, SnapshotStatus status) {
        report(raft -> raft.reportSnapshot(snapshot, status));
    }

    /**
     * Reports the member's removal to Raft. Only the first call has an effect, because the sidecar repeats the removal
     * event in every session.
     */
    void removed(RemovedMemberException cause) {
        if (isRemoved.compareAndSet(false, true)) {
            report(raft -> raft.reportRemoved(cause));
        }
    }

    private void coalesce(Object subject, Consumer<RaftCallback> report) {
        if (queued.add(subject)) {
            report(raft -> {
                queued.remove(subject);
                report.accept(raft);
            });
        }
    }

    private void report(Consumer<RaftCallback> report) {
        executor.execute(() -> {
            try {
                report.accept(callback);
            } catch (RuntimeException failure) {
                LOG.warn("Raft callback threw an exception while handling a report", failure);
            }
        });
    }
}
