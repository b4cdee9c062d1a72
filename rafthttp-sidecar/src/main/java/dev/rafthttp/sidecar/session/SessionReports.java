package dev.rafthttp.sidecar.session;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Passes the transport's reports to whichever session is current. Thread-safe. */
public final class SessionReports implements ReportHandler, TransportListener {
    private final NodeEvents events;
    private final Executor executor;
    private final Supplier<Parts> parts;

    /** The parts of the sidecar that depend on the transport, and are therefore created after it. */
    public record Parts(Peers peers, Sessions sessions, OutgoingSnapshots snapshots) {}

    public SessionReports(NodeEvents events, Executor executor, Supplier<Parts> parts) {
        this.events = events;
        this.executor = executor;
        this.parts = parts;
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return parts.get().peers.isRemoved(id);
    }

    @Override
    public void reportUnreachable(MemberId peer, DropReason cause) {
        reportDropped(peer, Envelope.NO_GROUP, cause);
    }

    @Override
    public CompletionStage<Void> reportDown(MemberId peer) {
        return parts.get().sessions.reportDown(peer);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason cause) {
        parts.get().sessions.reportLoss(peer.value(), group, cause, detail(cause));
    }

    private static String detail(DropReason reason) {
        return switch (reason) {
            case QUEUE_FULL -> "the send queue is full; lower Raft's limit on entries in flight";
            case MEMORY_LIMIT -> "the sidecar's memory budget is exhausted; lower Raft's limit on entries in flight";
            case GROUPS_UNSUPPORTED -> NodeEvents.GROUPS_UNSUPPORTED;
            default -> "";
        };
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        String description = events.removed(cause) + "; this sidecar rejects every node until it is restarted";
        // Ending the session calls the transport, which a report must not do.
        executor.execute(() -> parts.get().sessions.reject(Goodbye.Reason.REASON_REMOVED, description));
    }

    /** Reports an oversized message at once, with its size. */
    @Override
    public PeerListener forPeer(MemberId peer) {
        return event -> {
            if (event instanceof PeerEvent.Dropped drop
                    && drop.direction() == Direction.OUTBOUND
                    && drop.reason() == DropReason.TOO_LARGE) {
                parts.get().sessions.reportLoss(peer.value(), drop.group(), drop.reason(), drop.error());
            }
        };
    }
}
