package dev.rafthttp.spi;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.raftpb.MessageType;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Follows what happens between this member and one peer, for metrics, events or a relay.
 *
 * <p>Any thread may call it, also several at once; the events of one lane's streams in one direction come in order. No
 * method may block. They are called without a lock, and may call the transport. {@code sent} and {@code received} are
 * on the message path, and are called once for all messages of a type that were written or read together.
 */
public interface PeerListener {
    /** Ignores everything. */
    PeerListener NONE = new PeerListener() {};

    /**
     * The peer has been added. Everything before this call belongs to the peer, too.
     *
     * @param status tells, at any time, what is not counted as an event, such as the length of queues
     */
    default void started(Supplier<PeerStatus> status) {}

    /** The peer has been removed, or the transport closes. What ends late may still be counted afterwards. */
    default void closed() {}

    /**
     * Messages are being written to a stream, or one to a post.
     *
     * @param messages how many there are, 1 or more, all of this type
     * @param bytes the size of their frames or of the post
     */
    default void sent(Lane lane, MessageType type, int messages, long bytes) {}

    /**
     * Messages came from the peer, and were given to Raft or to a backlog in front of it.
     *
     * @param messages how many there were, 1 or more, all of this type
     * @param bytes the size of their frames or of the post
     */
    default void received(Lane lane, MessageType type, int messages, long bytes) {}

    /**
     * A message was dropped.
     *
     * @param direction {@code OUTBOUND} for a message to the peer
     * @param group unsigned; 0 for the single group
     */
    default void dropped(Direction direction, Lane lane, long group, MessageType type, DropReason reason) {}

    /**
     * Explains a message to the peer that is {@linkplain #dropped dropped} as {@link DropReason#TOO_LARGE}.
     *
     * @param error names the size, the limit and the remedy
     */
    default void tooLarge(long group, MessageType type, String error) {}

    /** A stream or post failed, and nobody knows whether the peer has these messages. */
    default void inDoubt(Lane lane, long messages) {}

    /** Raft failed to take a message that came from the peer. */
    default void processFailed(Lane lane, MessageType type) {}

    /** A stream is open. */
    default void streamOpened(StreamType type, Direction direction) {}

    /**
     * A stream has closed. An inbound stream may close before it has been reported as open.
     *
     * @param cause a {@link Reopening} if it has ended properly, and the next stream is expected at once
     */
    default void streamClosed(StreamType type, Direction direction, Throwable cause) {}

    /** A dial of a stream failed, or was given up. */
    default void dialFailed(StreamType type, RaftTransportException cause) {}

    /** The peer announces its version: in its request for a stream, or in its response to one. */
    default void versionAnnounced(ServerVersion version) {}

    /**
     * A stream to the peer was closed because of this member: its encoder, its sink or other code threw an exception.
     */
    default void streamFailed(Lane lane) {}

    /** A stream from the peer was closed because its bytes were not frames. */
    default void streamCorrupted(Lane lane) {}

    /** The peer became active, or is no longer active. */
    default void activeChanged(boolean active) {}

    /** Raft was told that the peer is unreachable. */
    default void unreachable() {}

    /**
     * The transfer of a snapshot with its data has ended.
     *
     * @param succeeded whether the receiver has stored the data, and its Raft has taken the message
     * @param bytes how many were transferred, of the message and the data
     * @param nanos how long the transfer took
     */
    default void snapshotEnded(Direction direction, boolean succeeded, long bytes, long nanos) {}

    /**
     * The result of sending a MsgSnap, with or without separate data, is about to be reported to Raft.
     *
     * @param group unsigned; 0 for the single group
     * @param failure why it failed, for operators; empty if the peer received it
     */
    default void snapshotReported(long group, Optional<String> failure) {}

    /** A snapshot is still under way, in either direction. Called at most once per second for each. */
    default void snapshotProgress(SnapshotProgress progress) {}

    /** The transfer of a snapshot was interrupted, and goes on. */
    default void snapshotRetried(Direction direction, SnapshotProgress.RetryReason reason) {}

    /** A link heartbeat or probe got a response after this many nanoseconds. */
    default void roundTrip(Lane lane, long nanos) {}
}
