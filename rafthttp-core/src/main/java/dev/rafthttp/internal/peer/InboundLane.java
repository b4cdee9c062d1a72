package dev.rafthttp.internal.peer;

import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.spi.StreamType;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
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
    private final GroupBacklogs groups;

    /** Also read by the threads that check requests. */
    private volatile @Nullable StreamReceiver current;

    private DialNumber lastDial = DialNumber.NONE;
    private @Nullable Throwable closeCause;

    /**
     * @param readable asked once per stream, for a stage that is completed when the stream may be read
     * @param groups makes the backlogs, given what they call when the paused groups change
     */
    InboundLane(
            StreamType type,
            PeerStats stats,
            Supplier<CompletionStage<Void>> readable,
            Function<Runnable, GroupBacklogs> groups) {
        this.type = type;
        this.stats = stats;
        this.readable = readable;
        this.groups = groups.apply(this::acknowledge);
    }

    /** Any thread. */
    StreamType type() {
        return type;
    }

    /** Any thread. */
    DeliveryPermit permit() {
        return permit;
    }

    /** Any thread. */
    GroupBacklogs groups() {
        return groups;
    }

    private void acknowledge() {
        StreamReceiver receiver = open();
        if (receiver != null) {
            receiver.acknowledge();
        }
    }

    /** Takes a new stream, and closes the one before it; or closes the new one, if its sender has given it up for a later one. */
    void accepted(StreamReceiver receiver, DialNumber dial) {
        if (dial.isBefore(lastDial)) {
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
        groups.close();
    }

    void tick(long nowNanos, boolean mayCut) {
        groups.lookForSpace();
        StreamReceiver receiver = open();
        if (receiver != null) {
            receiver.tick(nowNanos, mayCut);
        }
    }
}
