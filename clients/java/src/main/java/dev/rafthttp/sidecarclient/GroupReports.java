package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.MessageType;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a node with groups of drops, and exactly once of the end of each snapshot. The node is called on the executor, never inside
 * {@code send}. Any thread.
 */
final class GroupReports {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReports.class);

    private final RaftCallback callback;
    private final Executor executor;

    /** Drops and outages whose report waits. An equal one adds nothing. */
    private final Set<Object> waiting = ConcurrentHashMap.newKeySet();

    private final Collection<Sent> snapshots = new ConcurrentLinkedQueue<>();

    private record Drop(MemberId peer, long group, DropReason reason) {}

    /** A snapshot whose end has not been reported. Not a record, because two equal snapshots are two. */
    final class Sent {
        private final Envelope snapshot;
        private final boolean hasData;

        private Sent(Envelope snapshot, boolean hasData) {
            this.snapshot = snapshot;
            this.hasData = hasData;
        }

        /** Does nothing if the end has been reported. */
        void ended(SnapshotStatus status) {
            if (snapshots.remove(this)) {
                report(node -> node.reportSnapshot(snapshot, status));
            }
        }
    }

    GroupReports(RaftCallback callback, Executor executor) {
        this.callback = callback;
        this.executor = executor;
    }

    void dropped(MemberId peer, long group, DropReason reason) {
        coalesce(new Drop(peer, group, reason), node -> node.reportDropped(peer, group, reason));
    }

    /** The client itself has dropped a message. */
    void dropped(Envelope envelope, DropReason reason) {
        MemberId peer = envelope.peer();
        if (envelope.group() == Envelope.NO_GROUP || reason == DropReason.UNREACHABLE) {
            coalesce(peer, node -> node.reportUnreachable(peer));
        } else {
            dropped(peer, envelope.group(), reason);
        }
        if (envelope.message().getType() == MessageType.MsgSnap) {
            snapshotEnded(peer, envelope.group(), envelope.message().getTo(), SnapshotStatus.FAILURE);
        }
    }

    private void coalesce(Object subject, Consumer<RaftCallback> report) {
        if (waiting.add(subject)) {
            report(node -> {
                waiting.remove(subject);
                report.accept(node);
            });
        }
    }

    /** To be called before the sidecar can have the snapshot. */
    Sent sending(Envelope snapshot, boolean hasData) {
        Sent sent = new Sent(snapshot, hasData);
        snapshots.add(sent);
        return sent;
    }

    /** The sidecar tells the end of a snapshot. */
    void snapshotEnded(MemberId peer, long group, long replica, SnapshotStatus status) {
        snapshots.stream()
                .filter(each -> each.snapshot.peer().equals(peer)
                        && each.snapshot.group() == group
                        && each.snapshot.message().getTo() == replica)
                .findFirst()
                .ifPresent(each -> each.ended(status));
    }

    /** The request with the messages has ended, and may have taken a MsgSnap with it. */
    void messagesLost() {
        fail(each -> !each.hasData);
    }

    /** The sidecar was restarted, or events are missing. */
    void eventsLost() {
        fail(each -> true);
    }

    private void fail(Predicate<Sent> isLost) {
        snapshots.stream().filter(isLost).toList().forEach(each -> each.ended(SnapshotStatus.FAILURE));
    }

    private void report(Consumer<RaftCallback> report) {
        executor.execute(() -> {
            try {
                report.accept(callback);
            } catch (RuntimeException failure) {
                LOG.warn("the callback failed to take a report", failure);
            }
        });
    }
}
