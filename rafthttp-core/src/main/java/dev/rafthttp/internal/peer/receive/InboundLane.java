package dev.rafthttp.internal.peer.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.StreamCodecs;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the streams that a peer writes on one lane, and keeps at most one in use and one on standby. Public methods
 * are thread-safe. The others are called in the peer's mailbox, except where noted.
 */
public final class InboundLane {
    /** The number of missed link heartbeats after which a stream is no longer considered alive. */
    private static final int MAX_MISSED_HEARTBEATS = 2;

    private final StreamType type;
    private final PeerEnvironment environment;
    private final Mailbox mailbox;
    private final Inbox inbox;
    private final PeerEvents events;
    private final Supplier<StreamLimits> limits;

    /** Batched streams by ID. Closed streams are removed when the next batched stream is accepted. */
    private final Map<String, BatchReceiver> batches = new ConcurrentHashMap<>();

    private final DeliveryPermit permit = new DeliveryPermit();

    /**
     * Groups with dropped messages that have not been reported to the peer yet. The set outlives individual streams,
     * and is guarded by its own monitor.
     */
    @GuardedBy("droppedGroups") private final Set<Long> droppedGroups = new LinkedHashSet<>();

    /** The current stream. Volatile because the threads that validate requests also read it. */
    private volatile @Nullable StreamReceiver current;

    /** The stream that replaces the current one when that ends gracefully. */
    private @Nullable StreamReceiver standby;

    private @Nullable RequestId lastDial;
    private @Nullable Throwable closeCause;

    public InboundLane(
            StreamType type,
            PeerEnvironment environment,
            Mailbox mailbox,
            Inbox inbox,
            PeerEvents events,
            Supplier<StreamLimits> limits) {
        this.type = type;
        this.environment = environment;
        this.mailbox = mailbox;
        this.inbox = inbox;
        this.events = events;
        this.limits = limits;
    }

    /**
     * Accepts a stream and replaces the current one. If a stream from a later dial has already been accepted, closes
     * the new stream instead.
     *
     * @param attachment the Raft node that was attached when the stream was requested
     * @param timeout the idle timeout of the stream
     * @param dial the request that opens the stream. Streams without one replace each other in arrival order
     * @throws PeerException if the peer has been removed
     */
    public StreamReceiver accept(
            Attachment attachment,
            InboundStream stream,
            Duration timeout,
            @Nullable RequestId dial,
            Extensions extensions) {
        if (inbox.isClosed()) {
            throw PeerException.canceled("peer " + events.peer() + " has been removed");
        }
        StreamReceiver receiver = new StreamReceiver(
                environment,
                inbox,
                attachment,
                events,
                this,
                mailbox,
                StreamCodecs.decoder(
                        environment.config(),
                        events,
                        type,
                        extensions,
                        limits.get().groupSlots()),
                extensions,
                stream,
                timeout.toNanos());
        StreamReceiver predecessor = extensions.isStandby() ? open() : null;
        if (predecessor != null) {
            receiver.standBy(predecessor);
        }
        mailbox.execute(() -> {
            accepted(receiver, dial, predecessor);
            closeIfStale();
        });
        return receiver;
    }

    /** Accepts a batched stream, whose later posts refer to it by {@code id}. */
    public BatchReceiver acceptBatches(
            Attachment attachment, String id, @Nullable RequestId dial, Extensions extensions) {
        Duration timeout = environment.config().timers().streamTimeout();
        BatchReceiver receiver = new BatchReceiver(
                environment, extensions, stream -> accept(attachment, stream, timeout, dial, extensions));
        batches.values().removeIf(BatchReceiver::isClosed);
        batches.put(id, receiver);
        return receiver;
    }

    public Optional<BatchReceiver> batches(String id) {
        return Optional.ofNullable(batches.get(id));
    }

    public boolean isOpen() {
        return open() != null;
    }

    /** Returns whether the open stream has delivered anything recently. Thread-safe. */
    public boolean isAlive() {
        long interval = environment.config().timers().linkHeartbeatInterval().toNanos();
        StreamReceiver receiver = open();
        return receiver != null
                && receiver.isAlive(environment.scheduler().nanoTime(), MAX_MISSED_HEARTBEATS * interval);
    }

    /** Closes the open stream if its Raft node has detached. Thread-safe. */
    public void closeIfStale() {
        StreamReceiver receiver = open();
        if (receiver != null && !receiver.attachment().isAttached()) {
            receiver.close(PeerException.canceled("the local Raft node has detached"));
        }
    }

    /** May be called from any thread. */
    StreamType type() {
        return type;
    }

    /** Returns the delivery permit that the lane's streams share. Thread-safe. */
    DeliveryPermit permit() {
        return permit;
    }

    /** Records that a group's backlog dropped a message, so that the next acknowledgement reports it. Thread-safe. */
    public void groupDropped(long group) {
        synchronized (droppedGroups) {
            // Limit the size of the set, because the peer may never read the acknowledgements that drain it.
            if (droppedGroups.size() < environment.memory().maxTrackedGroups()) {
                droppedGroups.add(group);
            }
        }
    }

    /** Returns whether any dropped group messages have yet to be reported to the peer. Thread-safe. */
    boolean hasDroppedGroups() {
        synchronized (droppedGroups) {
            return !droppedGroups.isEmpty();
        }
    }

    /** Removes and returns the groups to report in the next acknowledgement as having dropped messages. Thread-safe. */
    List<Long> takeDroppedGroups() {
        synchronized (droppedGroups) {
            List<Long> groups = droppedGroups.stream()
                    .limit(Acknowledgement.MAX_DROPPED_GROUPS)
                    .toList();
            groups.forEach(droppedGroups::remove);
            return groups;
        }
    }

    /** Replaces the current stream, or closes the new one if a later dial has superseded it. */
    private void accepted(StreamReceiver receiver, @Nullable RequestId dial, @Nullable StreamReceiver predecessor) {
        mailbox.assertCurrent();
        if (dial != null && dial.precedes(lastDial)) {
            receiver.close(PeerException.canceled("stream superseded by a newer connection attempt"));
            return;
        }
        lastDial = dial;
        closeStandby(PeerException.canceled("replaced by a newer stream"));
        if (predecessor == null) {
            replaceCurrent(receiver);
        } else if (predecessor.equals(current)) {
            standby = receiver;
        } else {
            receiver.close(PeerException.canceled("the stream to be renewed has ended"));
        }
    }

    private void closeStandby(Throwable cause) {
        if (standby != null) {
            standby.close(cause);
            standby = null;
        }
    }

    private void replaceCurrent(StreamReceiver receiver) {
        StreamReceiver old = current;
        current = receiver;
        if (old != null) {
            // Report the old stream as closed now, so that listeners see this event before the new stream opens.
            Throwable cause = old.closeOrCause(PeerException.canceled("replaced by a newer stream"));
            events.emit(new PeerEvent.StreamClosed(type, Direction.INBOUND, cause, StreamEnd.CANCELED));
        }
        if (closeCause != null) {
            receiver.close(closeCause);
        }
    }

    /** Records that a stream is in use, and starts reading it as soon as the application allows reading. */
    void begun(StreamReceiver receiver) {
        mailbox.assertCurrent();
        if (!receiver.equals(current) || receiver.isClosed()) {
            return;
        }
        events.emit(new PeerEvent.StreamOpened(type, Direction.INBOUND));
        try {
            environment.hooks().whenReadable(events.peer(), type).thenRun(receiver::allowReading);
        } catch (Throwable e) {
            receiver.close(e);
            throw e;
        }
    }

    void ended(StreamReceiver receiver, Throwable cause, boolean isGraceful) {
        mailbox.assertCurrent();
        if (receiver.equals(current)) {
            current = null;
            StreamEnd abrupt = receiver.attachment().isAttached() ? StreamEnd.LOST : StreamEnd.CANCELED;
            StreamEnd end = isGraceful ? StreamEnd.GRACEFUL : abrupt;
            events.emit(new PeerEvent.StreamClosed(type, Direction.INBOUND, cause, end));
            StreamReceiver next = standby;
            if (next != null && !next.isClosed() && FailureReason.GRACEFUL_CLOSE.matches(cause)) {
                standby = null;
                replaceCurrent(next);
                closeIfStale();
                begun(next);
            }
            closeStandby(PeerException.canceled("the stream to be renewed has failed"));
        } else if (receiver.equals(standby)) {
            standby = null;
        }
    }

    /** Returns the open stream, or null. Thread-safe. */
    @Nullable StreamReceiver open() {
        StreamReceiver receiver = current;
        return receiver == null || receiver.isClosed() ? null : receiver;
    }

    /** Returns {@link StreamReceiver#silenceNanos}, or {@link Long#MAX_VALUE} if no stream is open. Thread-safe. */
    public long silenceNanos(long nowNanos) {
        StreamReceiver receiver = open();
        return receiver == null ? Long.MAX_VALUE : receiver.silenceNanos(nowNanos);
    }

    public void closeStream(Throwable cause) {
        mailbox.assertCurrent();
        closeStandby(cause);
        StreamReceiver receiver = current;
        if (receiver != null) {
            ended(receiver, receiver.closeOrCause(cause), false);
        }
    }

    /** Closes the current stream and any that are accepted later. */
    public void close(Throwable cause) {
        mailbox.assertCurrent();
        closeCause = cause;
        closeStream(cause);
        StreamReceiver holder = permit.holder();
        if (holder != null) {
            holder.releaseMemory();
        }
    }

    public void tick(long nowNanos, boolean mayTimeOut) {
        mailbox.assertCurrent();
        StreamReceiver receiver = open();
        if (receiver != null) {
            receiver.tick(nowNanos, mayTimeOut);
        }
        if (standby != null) {
            standby.tick(nowNanos, mayTimeOut);
        }
    }
}
