package dev.rafthttp.internal.snapshot.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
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
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PendingEvents;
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
import org.jspecify.annotations.Nullable;

/**
 * Accounts for one snapshot of {@code sendSnapshot}, whichever way it travels. Its first outcome releases its memory, is
 * counted and reported, and completes its result. Thread-safe.
 */
public final class SnapshotDelivery {
    /** Maximum number of concurrent snapshots per peer, including queued ones. Each snapshot may hold a file open. */
    private static final int MAX_PER_PEER = 4096;

    private final Peer peer;
    private final Envelope envelope;
    private final SnapshotResult result;
    private final SnapshotMeter meter;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean begun = new AtomicBoolean();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Quota.Charge charge;
    private final MemoryBudget memory;
    private final AtomicLong bufferBytes = new AtomicLong();
    private volatile URI url;
    private volatile long dataBytes;

    /** Aborts the current transfer, or fails the snapshot if none has started. */
    @GuardedBy("this") private Consumer<? super RaftTransportException> abortTransfer = this::failed;

    @GuardedBy("this") private @Nullable RaftTransportException abortCause;

    /**
     * Admits a snapshot that the caller is about to transfer.
     *
     * @param inGroup the number of the group's snapshots that are already being sent to the peer
     * @param total the number of such snapshots across all groups
     * @throws RaftTransportException if the snapshot is dropped. The drop has already been counted and reported
     */
    public static SnapshotDelivery begin(Peer peer, Envelope snapshot, SnapshotResult result, int inGroup, int total) {
        Message message = snapshot.message();
        String problem = "cannot send snapshot to peer " + peer.id() + ": ";
        DropReason reason = peer.rejection(snapshot, Lane.PIPELINE, MessageSize.of(message));
        if (reason != null) {
            drop(peer, snapshot, reason, "");
            throw switch (reason) {
                case TOO_LARGE ->
                    new FrameTooLargeException(problem + "message of " + message.getSerializedSize()
                            + " bytes (excluding data) exceeds the limit of " + peer.maxBytes(Lane.PIPELINE)
                            + " bytes");
                case GROUPS_UNSUPPORTED ->
                    new PeerException(FailureReason.CANNOT_SEND, problem + "etcd's dialect does not support groups");
                default -> PeerException.canceled(problem + "it has been removed or closed");
            };
        }
        if (inGroup >= SnapshotLimits.MAX_PER_GROUP || total >= MAX_PER_PEER) {
            drop(peer, snapshot, DropReason.QUEUE_FULL, "");
            int limit = inGroup >= SnapshotLimits.MAX_PER_GROUP ? SnapshotLimits.MAX_PER_GROUP : MAX_PER_PEER;
            throw new PeerException(
                    FailureReason.CANNOT_SEND, problem + "limit of " + limit + " concurrent snapshots reached");
        }
        Optional<PeerException> outage = peer.health().outage();
        if (outage.isPresent()) {
            drop(
                    peer,
                    snapshot,
                    DropReason.UNREACHABLE,
                    String.valueOf(outage.get().getMessage()));
            throw outage.get();
        }
        Quota.Charge charge = peer.environment().memory().snapshots().open();
        try {
            charge.reserve(MessageSize.heapBytes(message) + message.getSerializedSize());
        } catch (MemoryLimitException e) {
            drop(peer, snapshot, DropReason.MEMORY_LIMIT, "");
            throw new MemoryLimitException(problem + e.getMessage());
        }
        return new SnapshotDelivery(peer, snapshot, result, charge);
    }

    private static void drop(Peer peer, Envelope snapshot, DropReason reason, String detail) {
        var drop = new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, snapshot, reason, detail);
        peer.events().dropped(drop, SnapshotResult.NONE);
    }

    private SnapshotDelivery(Peer peer, Envelope envelope, SnapshotResult result, Quota.Charge charge) {
        this.peer = peer;
        this.envelope = envelope;
        this.result = result;
        this.charge = charge;
        memory = peer.environment().memory();
        url = peer.urls().pick();
        SnapshotMetadata metadata = envelope.message().getSnapshot().getMetadata();
        meter = peer.stats().newSnapshotMeter(Direction.OUTBOUND, group(), metadata.getTerm(), metadata.getIndex());
        meter.observe(result.onProgress());
    }

    /** Returns the snapshot's group, or {@link Envelope#NO_GROUP}. */
    public long group() {
        return envelope.group();
    }

    public SnapshotMeter meter() {
        return meter;
    }

    /** Sets the size of the data that accompanies the message. */
    void setDataBytes(long size) {
        dataBytes = size;
        meter.setTotal(size + envelope.message().getSerializedSize() + Long.BYTES);
    }

    /**
     * Charges a buffer to the memory budget until the transfer is complete. The charge is unconditional, because the
     * sender's slots limit the total.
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
        peer.health().attemptFailed(cause);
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
        url = peer.urls().pick();
    }

    /** Marks the current URL as unreachable and switches to the next. */
    void changeUrl() {
        peer.urls().unreachable(url);
        pickUrl();
    }

    /** Returns whether the URL in use is still configured for the peer. */
    boolean isUrlListed() {
        return peer.urls().urls().contains(url);
    }

    public URI url() {
        return url;
    }

    /** Records that the connection has been established. From now on, the message may have been partly written. */
    public void begun() {
        if (!ended.get() && begun.compareAndSet(false, true)) {
            Message message = envelope.message();
            peer.events().sent(Lane.PIPELINE, message.getType(), 1, message.getSerializedSize());
        }
    }

    /**
     * Records the negotiated checksum and compression settings. Resumable uploads use checksums and optional
     * compression, whereas single-request transfers use neither.
     */
    public void negotiated(boolean checksums, Optional<String> compression) {
        peer.stats().negotiated(Lane.PIPELINE, checksums, compression);
    }

    public void compressed(int before, int after) {
        peer.stats().compressed(Lane.PIPELINE, before, after);
    }

    /** Records bytes written to the network. */
    public void wrote(int more) {
        bytes.addAndGet(more);
    }

    /** Registers how to end the transfer that is about to start. Ends it at once if the snapshot has been aborted. */
    void abortable(Consumer<? super RaftTransportException> abort) {
        RaftTransportException cause;
        synchronized (this) {
            abortTransfer = abort;
            cause = abortCause;
        }
        if (cause != null) {
            abort.accept(cause);
        }
    }

    /** Fails the snapshot, unless it has ended. A running transfer stops first, and then records its outcome. */
    void abort(RaftTransportException cause) {
        Consumer<? super RaftTransportException> abort;
        synchronized (this) {
            if (abortCause != null) {
                return;
            }
            abortCause = cause;
            abort = abortTransfer;
        }
        abort.accept(cause);
    }

    synchronized Optional<RaftTransportException> abortCause() {
        return Optional.ofNullable(abortCause);
    }

    /** Records that the peer has stored the data and its Raft node has accepted the message. */
    public void delivered() {
        end(null, pending -> pending.posted(envelope, dataBytes));
    }

    /** Records an error response from the peer or a proxy. */
    public void rejected(RaftTransportException cause) {
        end(cause, pending -> {
            peer.urls().unreachable(url);
            pending.postRejected(envelope, dataBytes, cause);
        });
    }

    /** Records that the transfer failed without a response. If {@link #begun} was not called, nothing was written. */
    public void failed(RaftTransportException cause) {
        end(cause, pending -> {
            if (!FailureReason.isLocal(cause)) {
                peer.urls().unreachable(url);
            }
            pending.postFailed(envelope, dataBytes, begun.get(), cause);
        });
    }

    /** Records that this member has dropped the snapshot, through no fault of the peer. */
    void dropped(DropReason reason, RaftTransportException cause) {
        var drop = new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, envelope, reason, Failures.brief(cause));
        end(cause, pending -> pending.dropped(drop, SnapshotResult.NONE));
    }

    /** Queues the snapshot as one message, unless it has ended. Its lane accounts for it from now on. */
    void sendAsMessage(Message whole) {
        if (markEnded()) {
            meter.withdraw();
            abortable(result::complete);
            peer.send(new Envelope(peer.id(), group(), whole), result);
        }
    }

    private void end(@Nullable RaftTransportException failure, Consumer<PendingEvents> outcome) {
        if (markEnded()) {
            PendingEvents pending = new PendingEvents(peer.events());
            pending.add(meter.finish(failure == null, bytes.get()));
            outcome.accept(pending);
            pending.emit();
            result.complete(failure);
        }
    }
}
