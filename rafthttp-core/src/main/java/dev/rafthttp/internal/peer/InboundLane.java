package dev.rafthttp.internal.peer;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.stats.PeerStats;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The streams that a peer writes on one lane, of which at most one is open. Called in the peer's mailbox, except where a method
 * says otherwise.
 */
final class InboundLane {

    private final StreamType type;
    private final PeerStats stats;
    private final Supplier<CompletionStage<Void>> readable;
    private final DeliveryPermit permit = new DeliveryPermit();

    /** The groups whose drops the peer has yet to be told of. It outlives a stream. Guarded by its own lock. */
    private final Set<Long> droppedGroups = new LinkedHashSet<>();

    /** Also read by the threads that check requests. */
    private volatile @Nullable StreamReceiver current;

    private DialNumber lastDial = DialNumber.NONE;
    private @Nullable Throwable closeCause;

    /** @param readable asked once per stream, for a stage that is completed when the stream may be read */
    InboundLane(StreamType type, PeerStats stats, Supplier<CompletionStage<Void>> readable) {
        this.type = type;
        this.stats = stats;
        this.readable = readable;
    }

    /** Any thread. */
    StreamType type() {
        return type;
    }

    /** Any thread. */
    DeliveryPermit permit() {
        return permit;
    }

    /** A group's backlog has dropped a message, which the next acknowledgement reports. Any thread. */
    void groupDropped(long group) {
        synchronized (droppedGroups) {
            // Bounded, because the peer may not read its acknowledgements.
            if (droppedGroups.size() < GroupFrames.MAX_SLOTS) {
                droppedGroups.add(group);
            }
        }
    }

    /** Any thread. */
    boolean hasDroppedGroups() {
        synchronized (droppedGroups) {
            return !droppedGroups.isEmpty();
        }
    }

    /** Removes as many of the groups to report as one acknowledgement can list. Any thread. */
    List<Long> takeDroppedGroups() {
        synchronized (droppedGroups) {
            List<Long> groups = droppedGroups.stream()
                    .limit(Acknowledgement.MAX_DROPPED_GROUPS)
                    .toList();
            groups.forEach(droppedGroups::remove);
            return groups;
        }
    }

    /** Takes a new stream, and closes the one before it; or closes the new one, if its sender has given it up for a later one. */
    void accepted(StreamReceiver receiver, DialNumber dial) {
        if (dial.isSupersededBy(lastDial)) {
            receiver.close(new PeerUnreachableException("a later dial of the same process has arrived before it"));
            return;
        }
        lastDial = dial;
        stats.accepted();
        StreamReceiver old = current;
        current = receiver;
        if (old != null) {
            // At once, so that listeners hear of its end before they hear of the new stream.
            stats.ended(
                    type,
                    old.closeOrCause(new PeerUnreachableException("replaced by a newer stream of the same kind")));
        }
        if (closeCause != null) {
            receiver.close(closeCause);
        }
    }

    /** The sender has begun to use a stream. It is read when the coupler allows that. */
    void begun(StreamReceiver receiver) {
        if (!receiver.equals(current) || receiver.isClosed()) {
            return;
        }
        stats.begun(type);
        try {
            readable.get().thenRun(receiver::allowReading);
        } catch (RuntimeException | Error e) {
            receiver.close(e);
            throw e;
        }
    }

    /** A stream has closed. */
    void ended(StreamReceiver receiver, Throwable cause) {
        if (receiver.equals(current)) {
            current = null;
            stats.ended(type, cause);
        }
    }

    /** The stream that is open; null if there is none. Any thread. */
    @Nullable StreamReceiver open() {
        StreamReceiver receiver = current;
        return receiver == null || receiver.isClosed() ? null : receiver;
    }

    /** As {@link StreamReceiver#silenceNanos}; {@link Long#MAX_VALUE} if no stream is open. Any thread. */
    long silenceNanos(long nowNanos) {
        StreamReceiver receiver = open();
        return receiver == null ? Long.MAX_VALUE : receiver.silenceNanos(nowNanos);
    }

    void closeStream(Throwable cause) {
        StreamReceiver receiver = current;
        if (receiver != null) {
            ended(receiver, receiver.closeOrCause(cause));
        }
    }

    /** Closes the stream, and each that is still accepted. */
    void close(Throwable cause) {
        closeCause = cause;
        closeStream(cause);
    }

    void tick(long nowNanos, boolean mayCut) {
        StreamReceiver receiver = open();
        if (receiver != null) {
            receiver.tick(nowNanos, mayCut);
        }
    }
}
