package dev.rafthttp.sidecar;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.sidecar.messages.DroppedGroups;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Represents the node towards the transport: gives messages to the node's inbox, and reports into its events. Any
 * thread.
 */
public final class NodeCallback implements RaftCallback {
    private final Function<Envelope, CompletionStage<Void>> node;
    private final Set<MemberId> removed;
    private final NodeEvents events;
    private final DroppedGroups dropped;
    private final Instruments instruments;
    private final MemberId member;

    /**
     * @param node takes each message, with the peer that sent it
     * @param instruments are shown each message
     * @param member the node's own ID
     */
    public NodeCallback(
            Function<Envelope, CompletionStage<Void>> node,
            Set<MemberId> removed,
            NodeEvents events,
            DroppedGroups dropped,
            Instruments instruments,
            MemberId member) {
        this.node = node;
        this.removed = removed;
        this.events = events;
        this.dropped = dropped;
        this.instruments = instruments;
        this.member = member;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        instruments.tap().saw(RoutedMessage.receivedBy(member, envelope));
        instruments.raft().saw(envelope.group(), envelope.peer().value(), member.value(), envelope.message());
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
        events.snapshot(snapshot, status);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        dropped.add(peer, group, reason);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        events.removed(cause);
    }

    /** The metrics through which the transport reports which peers are active, and that an error has ended an exchange. */
    public TransportListener metrics() {
        return new TransportListener() {
            @Override
            public PeerListener forPeer(MemberId peer) {
                return new PeerListener() {
                    @Override
                    public void active(boolean active) {
                        events.active(peer, active);
                    }
                };
            }
        };
    }
}
