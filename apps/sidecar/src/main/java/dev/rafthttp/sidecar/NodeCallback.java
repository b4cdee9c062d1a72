package dev.rafthttp.sidecar;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.sidecar.events.NodeEvents;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.session.Attachment;
import dev.rafthttp.sidecar.session.OutgoingSnapshots;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** The transport's callback and listener. Passes reports to the node's session. Thread-safe. */
final class NodeCallback implements RaftCallback, TransportListener {
    private static final Drop OUTAGE = new Drop(DropReason.UNREACHABLE, "");

    private final NodeEvents events;
    private final Executor executor;
    private final Supplier<Node> node;
    private final Map<MemberId, Link> links = new ConcurrentHashMap<>();

    /** The parts of the sidecar that depend on the transport, and are therefore created after it. */
    record Node(Peers peers, Attachment attachment, OutgoingSnapshots snapshots) {}

    private record Drop(DropReason reason, String detail) {}

    NodeCallback(NodeEvents events, Executor executor, Supplier<Node> node) {
        this.events = events;
        this.executor = executor;
        this.node = node;
    }

    /** Not called, because {@link Attachment} attaches a callback of its own for each session. */
    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        throw new IllegalStateException("cannot process a message without a session");
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return node.get().peers.isRemoved(id);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        events.unreachable(id);
        Link link = links.get(id);
        reportLoss(id, Envelope.NO_GROUP, link == null ? OUTAGE : link.lastDrop.getAndSet(OUTAGE));
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        reportLoss(peer, group, drop(reason));
    }

    private void reportLoss(MemberId peer, long group, Drop drop) {
        node.get().attachment.reportLoss(peer.value(), group, drop.reason, drop.detail);
    }

    private static Drop drop(DropReason reason) {
        String detail = switch (reason) {
            case QUEUE_FULL -> "the send queue is full; lower Raft's limit on entries in flight";
            case MEMORY_LIMIT -> "the sidecar's memory budget is exhausted; lower Raft's limit on entries in flight";
            case GROUPS_UNSUPPORTED -> "the peer does not support groups";
            default -> "";
        };
        return new Drop(reason, detail);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        String description = events.removed(cause) + "; this sidecar rejects every node until it is restarted";
        // Ending the session calls the transport, which a non-blocking callback must not do.
        executor.execute(() -> node.get().attachment.reject(Goodbye.Reason.REASON_REMOVED, description));
    }

    @Override
    public PeerListener forPeer(MemberId peer) {
        return new Link(peer);
    }

    /** Remembers the causes that the transport passes to its listeners, for the reports that follow without them. */
    private final class Link implements PeerListener {
        private final MemberId peer;
        private final AtomicReference<Drop> lastDrop = new AtomicReference<>(OUTAGE);

        Link(MemberId peer) {
            this.peer = peer;
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.Started) {
                links.put(peer, this);
            } else if (event instanceof PeerEvent.Closed) {
                links.remove(peer, this);
            } else if (event instanceof PeerEvent.ActiveChanged change) {
                events.active(peer, change.active());
            } else if (event instanceof PeerEvent.Dropped drop && drop.direction() == Direction.OUTBOUND) {
                dropped(drop);
            }
        }

        private void dropped(PeerEvent.Dropped dropped) {
            long group = dropped.group();
            DropReason reason = dropped.reason();
            if (reason == DropReason.TOO_LARGE) {
                events.dropped(peer, group, dropped.envelope().message(), reason, dropped.error());
                reportLoss(peer, group, new Drop(reason, dropped.error()));
            } else if (reason == DropReason.GROUPS_UNSUPPORTED) {
                events.dropped(peer, group, dropped.envelope().message(), reason, drop(reason).detail);
            }
            if (group == Envelope.NO_GROUP) {
                lastDrop.set(drop(reason));
            }
        }
    }
}
