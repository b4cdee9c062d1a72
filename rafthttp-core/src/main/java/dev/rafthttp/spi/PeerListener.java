package dev.rafthttp.spi;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.StreamType;
import dev.rafthttp.raftpb.MessageType;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Observes the link to one peer, typically for metrics.
 *
 * <p>Methods may be called concurrently on any thread, and must not block. They are called without a lock, and may call
 * the transport. Stream events are ordered per lane and direction. {@link #sent} and {@link #received} run on the
 * message path, once for each batch of messages of one type.
 */
public interface PeerListener {
    /** A listener that ignores all events. */
    PeerListener NONE = new PeerListener() {};

    /**
     * Called when the peer is started. Other events may precede this call.
     *
     * @param status supplies the current values of gauges, such as queue lengths
     */
    default void started(Supplier<PeerStatus> status) {}

    /** Called when the peer is removed or the transport closes. Events for pending work may still follow. */
    default void closed() {}

    /**
     * Called when messages are written to a stream or sent in a post.
     *
     * @param messages the number of messages, at least 1
     * @param bytes the total size of their frames, or the size of the post
     */
    default void sent(Lane lane, MessageType type, int messages, long bytes) {}

    /**
     * Called when received messages are passed to Raft or added to a backlog.
     *
     * @param messages the number of messages, at least 1
     * @param bytes the total size of their frames, or the size of the post
     */
    default void received(Lane lane, MessageType type, int messages, long bytes) {}

    /**
     * Called when a message is dropped.
     *
     * @param group the unsigned group ID, or 0 for an ungrouped message
     */
    default void dropped(Direction direction, Lane lane, long group, MessageType type, DropReason reason) {}

    /**
     * Provides details about an outbound message that is {@linkplain #dropped dropped} as {@link DropReason#TOO_LARGE}.
     *
     * @param error describes the size, the limit and the remedy
     */
    default void tooLarge(long group, MessageType type, String error) {}

    /** Called when a stream or post fails and the transport cannot determine whether the peer received the messages. */
    default void inDoubt(Lane lane, long messages) {}

    /** Called when Raft fails to process a received message. */
    default void processFailed(Lane lane, MessageType type) {}

    /** Called when a stream opens. */
    default void streamOpened(StreamType type, Direction direction) {}

    /**
     * Called when a stream closes. An inbound stream may close before it is reported as open.
     *
     * @param cause the reason, which is not always a failure: streams are also closed in order to renew them
     */
    default void streamClosed(StreamType type, Direction direction, Throwable cause) {}

    /** Called when a dial fails or is aborted. */
    default void dialFailed(StreamType type, RaftTransportException cause) {}

    /** Called when the peer announces its version in a stream request or response. */
    default void versionAnnounced(ServerVersion version) {}

    /** Called when an outbound stream is closed because local code, such as the encoder, threw an exception. */
    default void streamFailed(Lane lane) {}

    /** Called when an inbound stream is closed because of an invalid frame. */
    default void streamCorrupted(Lane lane) {}

    /** Called when the peer becomes active or inactive. */
    default void activeChanged(boolean active) {}

    /** Called when the peer is reported to Raft as unreachable. */
    default void unreachable() {}

    /**
     * Called when the transfer of a snapshot with data ends.
     *
     * @param succeeded whether the receiver stored the data and its Raft node accepted the message
     * @param bytes the bytes transferred, including the message
     * @param nanos the duration of the transfer
     */
    default void snapshotEnded(Direction direction, boolean succeeded, long bytes, long nanos) {}

    /**
     * Called just before the result of sending a MsgSnap is reported to Raft, whether or not the snapshot had separate
     * data.
     *
     * @param group the unsigned group ID, or 0 for an ungrouped message
     * @param failure the cause of the failure in human-readable form, or empty on success
     */
    default void snapshotReported(long group, Optional<String> failure) {}

    /** Called at most once per second for each snapshot transfer in progress. */
    default void snapshotProgress(SnapshotProgress progress) {}

    /** Called when an interrupted snapshot transfer is retried. */
    default void snapshotRetried(Direction direction, SnapshotProgress.RetryReason reason) {}

    /** Called with the round-trip time of a link heartbeat or probe. */
    default void roundTrip(Lane lane, long nanos) {}
}
