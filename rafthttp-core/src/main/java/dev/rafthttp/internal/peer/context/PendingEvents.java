package dev.rafthttp.internal.peer.context;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.spi.PeerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Collects the events of a state change that has several steps, and emits them when it is complete. The peer's counters
 * and health include all of them before a listener or Raft learns of the first.
 *
 * <p>Not thread-safe: it belongs to the owner of the changing state, which may reuse it.
 */
public final class PendingEvents {
    private final PeerEvents events;
    private List<Consumer<InternalListener>> pending = new ArrayList<>();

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
    public void dropped(Lane lane, Envelope envelope, DropReason reason) {
        add(new PeerEvent.Dropped(Direction.OUTBOUND, lane, envelope, reason, ""));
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
        if (post.inDoubt()) {
            add(new PeerEvent.InDoubt(Lane.PIPELINE, 1));
            add(post);
        } else {
            add(post);
            String detail = Failures.brief(post.cause());
            add(new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, post.envelope(), reason, detail));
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
        pending = new ArrayList<>();
        events.emitAll(all, updateInFlight);
    }
}
