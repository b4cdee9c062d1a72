package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.net.UrlPicker;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.PeerEvent;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Tracks one outbound snapshot and emits its first outcome. Thread-safe.
 */
public final class SnapshotDelivery {
    /** Maximum number of concurrent snapshots per peer, including queued ones. Each snapshot may hold a file open. */
    private static final int MAX_PER_PEER = 4096;

    private final long group;
    private final Message message;
    private final UrlPicker urls;
    private final SnapshotMeter meter;
    private final PeerEvents events;
    private final Envelope envelope;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean begun = new AtomicBoolean();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Quota.Charge charge;
    private final MemoryBudget memory;
    private final AtomicLong bufferBytes = new AtomicLong();
    private volatile URI url;
    private volatile long dataBytes;

    /**
     * Begins tracking a snapshot that the caller is about to transfer.
     *
     * @param inGroup the number of the group's snapshots that are already being sent to the peer
     * @param total the number of such snapshots across all groups
     * @throws RaftTransportException if the snapshot is dropped. The drop has already been counted and reported
     */
    public static SnapshotDelivery begin(Peer peer, long group, Message m, int inGroup, int total) {
        DropReason reason = peer.rejection(new Envelope(peer.id(), group, m), Lane.PIPELINE, MessageSize.of(m));
        if (reason == null && (inGroup >= SnapshotLimits.MAX_PER_GROUP || total >= MAX_PER_PEER)) {
            reason = DropReason.QUEUE_FULL;
        }
        Optional<PeerException> outage = reason == null ? peer.health().outage() : Optional.empty();
        if (outage.isPresent()) {
            Envelope snapshot = new Envelope(peer.id(), group, m);
            String detail = String.valueOf(outage.get().getMessage());
            peer.events()
                    .dropped(
                            new PeerEvent.Dropped(
                                    Direction.OUTBOUND, Lane.PIPELINE, snapshot, DropReason.UNREACHABLE, detail),
                            SnapshotResult.NONE);
            throw outage.get();
        }
        if (reason == null) {
            Quota.Charge charge = peer.environment().memory().snapshots().open();
            try {
                charge.reserve(MessageSize.heapBytes(m) + m.getSerializedSize());
                return new SnapshotDelivery(group, m, peer, charge);
            } catch (MemoryLimitException e) {
                peer.events().dropped(Lane.PIPELINE, new QueuedMessage(new Envelope(peer.id(), group, m)), DropReason.MEMORY_LIMIT);
                throw new MemoryLimitException("cannot send snapshot to peer " + peer.id() + ": " + e.getMessage());
            }
        }
        peer.events().dropped(Lane.PIPELINE, new QueuedMessage(new Envelope(peer.id(), group, m)), reason);
        String problem = "cannot send snapshot to peer " + peer.id() + ": ";
        throw switch (reason) {
            case TOO_LARGE ->
                new FrameTooLargeException(problem + "message of " + m.getSerializedSize()
                        + " bytes (excluding data) exceeds the limit of " + peer.maxBytes(Lane.PIPELINE) + " bytes");
            case QUEUE_FULL ->
                new PeerException(
                        FailureReason.CANNOT_SEND,
                        problem + "limit of "
                                + (inGroup >= SnapshotLimits.MAX_PER_GROUP
                                        ? SnapshotLimits.MAX_PER_GROUP
                                        : MAX_PER_PEER)
                                + " concurrent snapshots reached");
            case GROUPS_UNSUPPORTED ->
                new PeerException(FailureReason.CANNOT_SEND, problem + "etcd's dialect does not support groups");
            default -> PeerException.canceled(problem + "it has been removed or closed");
        };
    }

    private SnapshotDelivery(long group, Message message, Peer peer, Quota.Charge charge) {
        this.group = group;
        this.message = message;
        this.charge = charge;
        this.memory = peer.environment().memory();
        this.urls = peer.urls();
        this.url = urls.pick();
        this.events = peer.events();
        this.envelope = new Envelope(peer.id(), group, message);
        SnapshotMetadata metadata = message.getSnapshot().getMetadata();
        this.meter = peer.stats().newSnapshotMeter(Direction.OUTBOUND, group, metadata.getTerm(), metadata.getIndex());
    }

    /** Returns the snapshot's group, or {@link Envelope#NO_GROUP}. */
    public long group() {
        return group;
    }

    public SnapshotMeter meter() {
        return meter;
    }

    /** Sets the size of the data that accompanies the message. */
    void setDataBytes(long size) {
        dataBytes = size;
        meter.setTotal(size + message.getSerializedSize() + Long.BYTES);
    }

    /**
     * Charges a buffer to the memory budget until the transfer is complete. The caller must choose a size that fits in
     * the budget.
     */
    void chargeBuffer(int size) {
        memory.charge(size);
        bufferBytes.addAndGet(size);
        if (ended.get()) {
            memory.release(bufferBytes.getAndSet(0));
        }
    }

    /** Records that the transfer is complete, and that the peer's node holds the snapshot. */
    public void waiting() {
        memory.release(bufferBytes.getAndSet(0));
        meter.enter(SnapshotProgress.State.WAITING);
    }

    /** Records that the peer could not be reached to begin the transfer. */
    public void unreachable(RaftTransportException cause) {
        events.health().attemptFailed(cause);
    }

    /** Marks the delivery as ended and releases its memory. Returns false if it had already ended. */
    private boolean markEnded() {
        boolean isFirst = ended.compareAndSet(false, true);
        charge.close();
        memory.release(bufferBytes.getAndSet(0));
        return isFirst;
    }

    /** Switches to the peer's current URL. */
    void pickUrl() {
        url = urls.pick();
    }

    /** Marks the current URL as unreachable and switches to the next. */
    void changeUrl() {
        urls.unreachable(url);
        pickUrl();
    }

    /** Returns whether the URL in use is still configured for the peer. */
    boolean isUrlListed() {
        return urls.urls().contains(url);
    }

    public URI url() {
        return url;
    }

    /** Records that the connection has been established. From now on, the message may have been partly written. */
    public void begun() {
        if (begun.compareAndSet(false, true)) {
            events.sent(Lane.PIPELINE, message.getType(), 1, message.getSerializedSize());
        }
    }

    /**
     * Records the negotiated checksum and compression settings. Resumable uploads use checksums and optional
     * compression, whereas single-request transfers use neither.
     */
    public void negotiated(boolean checksums, Optional<String> compression) {
        events.stats().negotiated(Lane.PIPELINE, checksums, compression);
    }

    public void compressed(int before, int after) {
        events.stats().compressed(Lane.PIPELINE, before, after);
    }

    /** Records bytes written to the network. */
    public void wrote(int more) {
        bytes.addAndGet(more);
    }

    /** Records that the peer has stored the data and its Raft node has accepted the message. */
    public void delivered() {
        end(true, pending -> pending.posted(envelope, dataBytes));
    }

    /** Records an error response from the peer or a proxy. */
    public void rejected(RaftTransportException cause) {
        end(false, pending -> {
            urls.unreachable(url);
            pending.postRejected(envelope, dataBytes, cause);
        });
    }

    /** Records that the transfer failed without a response. If {@link #begun} was not called, nothing was written. */
    public void failed(RaftTransportException cause) {
        end(false, pending -> {
            urls.unreachable(url);
            pending.postFailed(envelope, dataBytes, begun.get(), cause);
        });
    }

    /** Records that this member has dropped the snapshot, through no fault of the peer. */
    void dropped(DropReason reason, RaftTransportException cause) {
        PeerEvent.Dropped drop =
                new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, envelope, reason, Failures.brief(cause));
        end(false, pending -> pending.dropped(drop, SnapshotResult.NONE));
    }

    /**
     * Ends the delivery without counting or reporting an outcome. Used when the caller sends the message by other
     * means.
     */
    public boolean withdraw() {
        boolean isFirst = markEnded();
        if (isFirst) {
            meter.withdraw();
        }
        return isFirst;
    }

    /** Records the end of the transfer and emits its outcome, unless it had already ended. */
    private void end(boolean succeeded, Consumer<PendingEvents> outcome) {
        if (markEnded()) {
            PendingEvents pending = new PendingEvents(events);
            pending.add(meter.finish(succeeded, bytes.get()));
            outcome.accept(pending);
            pending.emit();
        }
    }
}
