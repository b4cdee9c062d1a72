package dev.rafthttp.sidecar.session;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.node.SnapshotFile;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The transport's node in a sidecar. Each session attaches an instance that delivers to no other session. The
 * transport is built with an instance that has none, and passes its reports to whichever session is current.
 * Thread-safe.
 */
public final class SessionNode implements RaftNode, TransportListener {
    private final NodeEvents events;
    private final Executor executor;
    private final Supplier<Parts> parts;
    private final @Nullable Session session;

    /** The parts of the sidecar that depend on the transport, and are therefore created after it. */
    public record Parts(Peers peers, Incoming incoming, Attachment attachment, OutgoingSnapshots snapshots) {}

    public SessionNode(NodeEvents events, Executor executor, Supplier<Parts> parts) {
        this(events, executor, parts, null);
    }

    private SessionNode(NodeEvents events, Executor executor, Supplier<Parts> parts, @Nullable Session session) {
        this.events = events;
        this.executor = executor;
        this.parts = parts;
        this.session = session;
    }

    SessionNode of(Session opened) {
        return new SessionNode(events, executor, parts, opened);
    }

    private Session session() {
        if (session == null) {
            throw Session.detached();
        }
        return session;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        return parts.get().incoming.deliver(session(), envelope);
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return parts.get().peers.isRemoved(id);
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot, SnapshotFile file) throws IOException {
        return parts.get().incoming.offer(session(), snapshot, file.open(), file.isInline());
    }

    @Override
    public boolean acceptsInline() {
        return true;
    }

    @Override
    public void reportUnreachable(MemberId peer, DropReason cause) {

        reportDropped(peer, Envelope.NO_GROUP, cause);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason cause) {
        parts.get().attachment.reportLoss(peer.value(), group, cause, detail(cause));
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
        executor.execute(() -> parts.get().attachment.reject(Goodbye.Reason.REASON_REMOVED, description));
    }

    /** Reports an oversized message at once, with its size. */
    @Override
    public PeerListener forPeer(MemberId peer) {
        return event -> {
            if (event instanceof PeerEvent.Dropped drop
                    && drop.direction() == Direction.OUTBOUND
                    && drop.reason() == DropReason.TOO_LARGE) {
                parts.get().attachment.reportLoss(peer.value(), drop.group(), drop.reason(), drop.error());
            }
        };
    }
}
