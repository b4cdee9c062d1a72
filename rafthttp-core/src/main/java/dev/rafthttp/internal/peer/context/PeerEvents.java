package dev.rafthttp.internal.peer.context;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.OutageLog;
import dev.rafthttp.internal.health.PeerHealth;
import dev.rafthttp.internal.health.PeerLog;
import dev.rafthttp.internal.health.PeerReports;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.event.Level;

/**
 * Passes each event of one peer to its consumers, in this order: {@link PeerStats}, {@link PeerHealth}, {@link
 * PeerLog}, the listeners and {@link PeerReports}. The class that detects an event emits it once, and each consumer
 * decides what it means. A consumer's conclusion, such as that the peer is inactive, goes only to the listeners.
 *
 * <p>Emit an event only after the state change that it announces. {@link PendingEvents} defers events until then.
 *
 * <p>Thread-safe. Events are consumed on the emitting thread, which must not hold a lock. No method blocks or throws.
 */
public final class PeerEvents {
    private final MemberId local;
    private final MemberId peer;
    private final PeerStats stats;
    private final PeerHealth health;
    private final InternalListener listeners;

    /** The consumers that do not contribute to the status. */
    private final List<InternalListener> observers;

    /**
     * @param dialect determines which member dials the peer's streams
     * @param outageLevel WARN, or DEBUG if the application logs outages itself
     * @param isSidecar whether the local node is in another process. The same is then assumed of a push peer
     */
    public PeerEvents(
            TransportConfig config,
            MemberId peer,
            Dialect dialect,
            Listeners listeners,
            RaftReports reports,
            Scheduler scheduler,
            Level outageLevel,
            boolean isSidecar) {
        this.local = config.memberId();
        this.peer = peer;
        this.listeners = listeners.forPeer(peer);
        this.stats = new PeerStats(scheduler, this.listeners);
        OutageLog outages =
                new OutageLog(peer, scheduler, outageLevel, Duration.ZERO, isSidecar && dialect == Dialect.PUSH);
        PeerReports toRaft = new PeerReports(peer, reports, this.listeners, scheduler);
        this.health = new PeerHealth(config, dialect, scheduler, stats::received, outages, toRaft, this.listeners);
        this.observers = List.of(new PeerLog(local, peer, health, outages, scheduler), this.listeners, toRaft);
    }

    public void emit(PeerEvent event) {
        emitAll(List.of(consumer -> consumer.onEvent(event)), () -> {});
    }

    public void emit(InternalEvent event) {
        emitAll(List.of(consumer -> consumer.onEvent(event)), () -> {});
    }

    void emitAll(List<Consumer<InternalListener>> events, Runnable onCounted) {
        events.forEach(event -> event.accept(stats));
        onCounted.run();
        events.forEach(event -> event.accept(health));
        events.forEach(observers::forEach);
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

    /** Emits the arrival of a valid message, if it is a MsgSnap. */
    public void arrived(Envelope envelope) {
        if (envelope.message().getType() == MessageType.MsgSnap) {
            emit(new InternalEvent.SnapshotArrived(envelope));
        }
    }

    /** Emits the drop of an outbound message. */
    public void dropped(Lane lane, QueuedMessage message, DropReason reason) {
        dropped(new PeerEvent.Dropped(Direction.OUTBOUND, lane, message.envelope(), reason, ""), message.result());
    }

    /** Emits the drop of an outbound message, and fails it if it is a snapshot. */
    public void dropped(PeerEvent.Dropped drop, SnapshotResult result) {
        PendingEvents pending = new PendingEvents(this);
        pending.dropped(drop, result);
        pending.emit();
    }

    /** Emits the drop of an inbound message. */
    public void droppedReceived(Lane lane, Envelope envelope, DropReason reason) {
        emit(new PeerEvent.Dropped(Direction.INBOUND, lane, envelope, reason, ""));
    }

    /** Returns the event for an outbound message that exceeds the peer's size limit, or this member's. */
    public PeerEvent.Dropped tooLarge(Lane lane, Envelope envelope, int limit, boolean isPeersLimit) {
        Message m = envelope.message();
        String detail = "the size limit on member " + (isPeersLimit ? peer : local) + " is " + limit
                + " bytes (--max-message-bytes, or maxMessageBytes in Java)"
                + (m.getType() == MessageType.MsgSnap ? "; send the snapshot data separately with sendSnapshot" : "");
        return new PeerEvent.Dropped(Direction.OUTBOUND, lane, envelope, DropReason.TOO_LARGE, detail);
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
