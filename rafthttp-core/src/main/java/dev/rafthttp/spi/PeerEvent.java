package dev.rafthttp.spi;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.StreamType;
import dev.rafthttp.raftpb.MessageType;
import java.util.function.Supplier;

/**
 * Something that happened on the link to one peer. The transport passes each event to a {@link PeerListener} once.
 * Later versions may add events, so a {@code switch} over them needs a default case.
 *
 * <p>Only rafthttp creates these records. Their constructors are not API, because a release may add components.
 */
public sealed interface PeerEvent {
    /**
     * The peer was started. Repeated when a remote becomes a peer. Other events may precede this one.
     *
     * @param status supplies the current values of gauges, such as queue lengths
     */
    record Started(Supplier<PeerStatus> status) implements PeerEvent {}

    /**
     * The peer was removed, or the transport closed. Its streams are closed and its queues are empty, which may happen
     * after {@code removePeer} has returned. May be repeated, and events for pending dials, posts and snapshots may
     * still follow. If the member is added again, its new listener may be started before this event.
     */
    record Closed() implements PeerEvent {}

    /**
     * A message was dropped. An inbound message may be invalid, and a listener should not retain a large one.
     *
     * @param detail the cause and the remedy in human-readable form, or empty if the reason says everything
     */
    record Dropped(Direction direction, Lane lane, Envelope envelope, DropReason reason, String detail)
            implements PeerEvent {
        /** Returns the type of the message. */
        public MessageType type() {
            return envelope.message().getType();
        }

        /** Returns the unsigned group ID, or 0 for an ungrouped message. */
        public long group() {
            return envelope.group();
        }

        /** Returns the reason and the detail as one error message. */
        public String error() {
            if (reason != DropReason.TOO_LARGE) {
                return detail.isEmpty() ? reason.label() : detail;
            }
            return "message of " + envelope.message().getSerializedSize() + " bytes is too large"
                    + (detail.isEmpty() ? "" : "; " + detail);
        }
    }

    /** A stream or post failed, and the transport cannot determine whether the peer received these messages. */
    record InDoubt(Lane lane, long messages) implements PeerEvent {}

    /** Raft failed to process a received message. */
    record ProcessFailed(Lane lane, MessageType type, Throwable cause) implements PeerEvent {}

    /** A stream opened. */
    record StreamOpened(StreamType type, Direction direction) implements PeerEvent {}

    /** A stream closed. An inbound stream may close without having been reported as open. */
    record StreamClosed(StreamType type, Direction direction, Throwable cause, StreamEnd end) implements PeerEvent {
        /** Returns whether messages to the peer may have been lost with the stream. */
        public boolean isOutboundLoss() {
            return direction == Direction.OUTBOUND && end == StreamEnd.LOST;
        }
    }

    /** How a stream closed. */
    enum StreamEnd {
        /** The stream ended without loss, for a renewal or a shutdown. */
        GRACEFUL,
        /** This member stopped reading, because a newer stream opened or its Raft node detached. */
        CANCELED,
        /** The stream closed for any other reason. */
        LOST
    }

    /**
     * An inbound stream contained an invalid frame, or local code threw an exception on an outbound stream. To wait for
     * the end of the stream, use {@link StreamClosed}.
     */
    record StreamFailed(StreamType type, Direction direction, Throwable cause) implements PeerEvent {}

    /**
     * A dial did not open a stream. Messages that were waiting for that stream have been dropped. In etcd's dialect
     * the dialed stream is inbound, so the outbound msgapp lane may drop its queue slightly later.
     *
     * @param canceled whether this member canceled the dial, which says nothing about the peer
     */
    record DialFailed(StreamType type, RaftTransportException cause, boolean canceled) implements PeerEvent {}

    /** The round-trip time of a link heartbeat was measured, or on the pipeline lane that of a probe. */
    record RoundTrip(Lane lane, long nanos) implements PeerEvent {}

    /** The peer became active or inactive. */
    record ActiveChanged(boolean active) implements PeerEvent {}

    /** The peer is about to be reported to Raft as unreachable. */
    record Unreachable() implements PeerEvent {}

    /** An interrupted snapshot transfer is being retried. */
    record SnapshotRetried(Direction direction, SnapshotProgress.RetryReason reason, SnapshotProgress progress)
            implements PeerEvent {}

    /**
     * The transfer of a snapshot with data ended.
     *
     * @param succeeded whether the receiver stored the data and its Raft node accepted the message
     * @param bytes the bytes transferred, including the message
     * @param nanos the duration of the transfer
     */
    record SnapshotEnded(Direction direction, boolean succeeded, long bytes, long nanos) implements PeerEvent {}
}
