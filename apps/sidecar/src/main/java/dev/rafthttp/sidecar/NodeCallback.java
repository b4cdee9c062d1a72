package dev.rafthttp.sidecar;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.config.NonBlockingCallback;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.messages.DropReports;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.sidecar.messages.SendFailures;
import dev.rafthttp.sidecar.messages.UnsentMessages;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The transport's Raft callback. Forwards messages to the attached node, and publishes all other notifications as
 * events. Thread-safe.
 */
final class NodeCallback implements NonBlockingCallback, TransportListener {
    private final MemberId member;
    private final Set<MemberId> removed;
    private final NodeEvents events;
    private final DropReports drops;
    private final UnsentMessages unsent;
    private final SendFailures failures;
    private final Function<Envelope, CompletionStage<Void>> node;

    /**
     * @param member the local member ID
     * @param node receives each message
     */
    NodeCallback(
            MemberId member,
            Set<MemberId> removed,
            NodeEvents events,
            DropReports drops,
            UnsentMessages unsent,
            SendFailures failures,
            Function<Envelope, CompletionStage<Void>> node) {
        this.member = member;
        this.removed = removed;
        this.events = events;
        this.drops = drops;
        this.unsent = unsent;
        this.failures = failures;
        this.node = node;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        return node.apply(envelope);
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return removed.contains(id);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        events.unreachable(id);
    }

    @Override
    public void reportSlow(MemberId id, LinkStatus link) {
        events.slow(id, link);
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        events.snapshot(
                snapshot,
                status,
                failures.snapshotFailure(snapshot.peer(), snapshot.group())
                        .filter(any -> status == SnapshotStatus.FAILURE));
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        drops.add(peer, group, reason);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        events.removed(cause);
    }

    @Override
    public PeerListener forPeer(MemberId peer) {
        return new PeerListener() {
            @Override
            public void activeChanged(boolean active) {
                events.active(peer, active);
            }

            @Override
            public void tooLarge(long group, MessageType type, String error) {
                unsent.explain(DropReason.TOO_LARGE, type, member, peer, group, error);
            }

            @Override
            public void dropped(Direction direction, Lane lane, long group, MessageType type, DropReason reason) {
                if (direction == Direction.OUTBOUND && reason == DropReason.GROUPS_UNSUPPORTED) {
                    unsent.explain(reason, type, member, peer, group, "peer " + peer + " does not support groups");
                }
            }
        };
    }
}
