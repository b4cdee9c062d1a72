package dev.rafthttp.internal.peer.context;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Collects the events of a state change that has several steps, and emits them when it is complete. The peer's counters
 * and health include all of them before a listener or Raft learns of the first.
 *
 * <p>An event that ends a MsgSnap is followed by the snapshot's report to Raft.
 *
 * <p>Not thread-safe: it belongs to the owner of the changing state, which may reuse it.
 */
public final class PendingEvents {
    private final PeerEvents events;
    private List<Consumer<InternalListener>> pending = new ArrayList<>();
    private List<Runnable> completions = new ArrayList<>();

    public PendingEvents(PeerEvents events) {
        this.events = events;
    }

    public void add(PeerEvent event) {
        pending.add(consumer -> consumer.onEvent(event));
    }

    public void add(InternalEvent event) {
        pending.add(consumer -> consumer.onEvent(event));
    }

    /** Adds the drop of an outbound message. */
    public void dropped(Lane lane, QueuedMessage message, DropReason reason) {
        dropped(new PeerEvent.Dropped(Direction.OUTBOUND, lane, message.envelope(), reason, ""), message.result());
    }

    /** Adds the drop of an outbound message, and fails it if it is a snapshot. */
    public void dropped(PeerEvent.Dropped drop, SnapshotResult result) {
        add(drop);
        if (drop.type() == MessageType.MsgSnap) {
            snapshotEnded(drop.envelope(), result, Optional.of(failureOf(drop)));
        }
    }

    private static RaftTransportException failureOf(PeerEvent.Dropped drop) {
        return switch (drop.reason()) {
            case STREAM_LOST, UNREACHABLE -> PeerException.unreachable(drop.error());
            case CLOSED -> PeerException.canceled(drop.error());
            case TOO_LARGE -> new FrameTooLargeException(drop.error());
            case MEMORY_LIMIT -> new MemoryLimitException(drop.error());
            default -> new PeerException(FailureReason.CANNOT_SEND, drop.error());
        };
    }

    /** Adds the report of a snapshot. Its result is completed once the events have been emitted. */
    public void snapshotEnded(Envelope snapshot, SnapshotResult result, Optional<RaftTransportException> failure) {
        reportIfSnapshot(snapshot, failure.map(Throwable::getMessage));
        completions.add(() -> result.complete(failure.orElse(null)));
    }

    private void reportIfSnapshot(Envelope envelope, Optional<String> failure) {
        if (envelope.message().getType() == MessageType.MsgSnap) {
            add(new InternalEvent.SnapshotReported(envelope, failure));
        }
    }

    /** Adds the success of a post or upload. */
    public void posted(Envelope envelope, long dataBytes) {
        add(new InternalEvent.Posted(envelope, dataBytes));
        reportIfSnapshot(envelope, Optional.empty());
    }

    /** Adds an error response to a post or upload. The message is dropped only if the peer itself rejected it. */
    public void postRejected(Envelope envelope, long dataBytes, RaftTransportException cause) {
        boolean inDoubt = !Rejection.behind(cause).map(Rejection::isDefinite).orElse(true);
        addLoss(
                new InternalEvent.PostFailed(envelope, dataBytes, cause, true, inDoubt),
                cause instanceof FrameTooLargeException ? DropReason.TOO_LARGE : DropReason.REJECTED);
    }

    /**
     * Adds the failure of a post or upload that received no response.
     *
     * @param begun whether the message may have been partly written
     */
    public void postFailed(Envelope envelope, long dataBytes, boolean begun, Throwable cause) {
        addLoss(new InternalEvent.PostFailed(envelope, dataBytes, cause, false, begun), DropReason.UNREACHABLE);
    }

    private void addLoss(InternalEvent.PostFailed post, DropReason reason) {
        String detail = Failures.brief(post.cause());
        if (post.inDoubt()) {
            add(new PeerEvent.InDoubt(Lane.PIPELINE, 1));
            add(post);
            reportIfSnapshot(post.envelope(), Optional.of(detail));
        } else {
            var drop = new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, post.envelope(), reason, detail);
            add(post);
            add(drop);
            reportIfSnapshot(post.envelope(), Optional.of(drop.error()));
        }
    }

    /** Emits the events in the order in which they were added. */
    public void emit() {
        emit(() -> {});
    }

    /**
     * Emits the events of messages that are no longer in flight.
     *
     * @param updateInFlight runs once the messages are counted, so that a concurrent status query cannot miss them
     */
    public void emit(Runnable updateInFlight) {
        if (pending.isEmpty()) {
            updateInFlight.run();
            return;
        }
        List<Consumer<InternalListener>> all = pending;
        List<Runnable> results = completions;
        pending = new ArrayList<>();
        completions = new ArrayList<>();
        events.emitAll(all, updateInFlight);
        results.forEach(Runnable::run);
    }
}
