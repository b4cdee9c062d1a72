package dev.rafthttp.internal.peer.common;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.PeerHealth;
import dev.rafthttp.internal.health.PeerLog;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.protocol.RejectionResponse;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.List;
import org.slf4j.event.Level;

/**
 * Passes each event of one peer to its consumers, in this order: {@link PeerStats}, {@link PeerHealth}, {@link
 * PeerLog}, the listeners and {@link RaftReports}. The class that detects an event emits it once, and each consumer
 * decides what it means. A consumer's conclusion, such as that the peer is inactive, is another event.
 *
 * <p>Thread-safe. Events are consumed on the emitting thread, which must not hold a lock. No method blocks or throws.
 */
public final class PeerEvents {
    private final MemberId local;
    private final MemberId peer;
    private final PeerStats stats;
    private final PeerHealth health;
    private final InternalListener listeners;
    private final List<InternalListener> consumers;

    /** Lets the consumers emit events. */
    private final InternalListener emitter = new InternalListener() {
        @Override
        public void onEvent(PeerEvent event) {
            emit(event);
        }

        @Override
        public void onEvent(InternalEvent event) {
            emit(event);
        }
    };

    /**
     * @param dialect determines which member dials the peer's streams
     * @param outageLevel WARN, or DEBUG if the application logs outages itself
     */
    public PeerEvents(
            TransportConfig config,
            MemberId peer,
            Dialect dialect,
            Listeners listeners,
            RaftReports reports,
            Scheduler scheduler,
            Level outageLevel) {
        Direction dialed = dialect == Dialect.PUSH ? Direction.OUTBOUND : Direction.INBOUND;
        this.local = config.memberId();
        this.peer = peer;
        this.stats = new PeerStats(scheduler, emitter);
        this.health = new PeerHealth(config, dialed, scheduler, stats::received, this::emit);
        PeerLog log = new PeerLog(local, peer, health, scheduler, outageLevel);
        this.listeners = listeners.forPeer(peer);
        this.consumers = List.of(stats, health, log, this.listeners, reports.forPeer(peer, health, emitter));
    }

    public void emit(PeerEvent event) {
        consumers.forEach(consumer -> consumer.onEvent(event));
    }

    public void emit(InternalEvent event) {
        consumers.forEach(consumer -> consumer.onEvent(event));
    }

    /** Emits {@link PeerListener#sent}, without locking or allocating. */
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        stats.sent(lane, type, messages, bytes);
        listeners.sent(lane, type, messages, bytes);
    }

    /** Emits {@link PeerListener#received}, without locking or allocating. */
    public void received(Lane lane, MessageType type, int messages, long bytes) {
        stats.received(lane, type, messages, bytes);
        listeners.received(lane, type, messages, bytes);
    }

    /** Emits the drop of an outbound message. */
    public void dropped(Lane lane, Envelope envelope, DropReason reason) {
        emit(new PeerEvent.Dropped(Direction.OUTBOUND, lane, envelope, reason, ""));
    }

    /** Emits the drop of an inbound message. */
    public void droppedReceived(Lane lane, Envelope envelope, DropReason reason) {
        emit(new PeerEvent.Dropped(Direction.INBOUND, lane, envelope, reason, ""));
    }

    /** Emits the drop of an outbound message that exceeds the peer's size limit, or this member's. */
    public void tooLarge(Lane lane, Envelope envelope, int limit, boolean isPeersLimit) {
        Message m = envelope.message();
        String detail = "the size limit on member " + (isPeersLimit ? peer : local) + " is " + limit
                + " bytes (--max-message-bytes, or maxMessageBytes in Java)"
                + (m.getType() == MessageType.MsgSnap ? "; send the snapshot data separately with sendSnapshot" : "");
        emit(new PeerEvent.Dropped(Direction.OUTBOUND, lane, envelope, DropReason.TOO_LARGE, detail));
    }

    /** Emits an error response to a post or upload. The message is dropped only if the peer itself rejected it. */
    public void postRejected(Envelope envelope, RaftTransportException cause) {
        boolean inDoubt = cause.getCause() instanceof RejectionResponse response && !response.isDefinite();
        emitLoss(
                new InternalEvent.PostFailed(envelope, cause, true, inDoubt),
                cause instanceof FrameTooLargeException ? DropReason.TOO_LARGE : DropReason.REFUSED);
    }

    /**
     * Emits the failure of a post or upload that received no response.
     *
     * @param begun whether the message may have been partly written
     */
    public void postFailed(Envelope envelope, boolean begun, Throwable cause) {
        emitLoss(new InternalEvent.PostFailed(envelope, cause, false, begun), DropReason.UNREACHABLE);
    }

    // The event that is reported to Raft comes last, so that the status is complete when Raft is called.
    private void emitLoss(InternalEvent.PostFailed post, DropReason reason) {
        if (post.inDoubt()) {
            emit(new PeerEvent.InDoubt(Lane.PIPELINE, 1));
            emit(post);
        } else {
            emit(post);
            String detail = Failures.brief(post.cause());
            emit(new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, post.envelope(), reason, detail));
        }
    }

    public MemberId peer() {
        return peer;
    }

    public PeerStats stats() {
        return stats;
    }

    public PeerHealth health() {
        return health;
    }
}
