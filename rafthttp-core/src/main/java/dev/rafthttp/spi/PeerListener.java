package dev.rafthttp.spi;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.raftpb.MessageType;
import java.util.function.Supplier;

/**
 * Follows what happens between this member and one peer, for metrics, events or a relay. Any thread may call it, also several at
 * once; the events of one lane's streams in one direction come in order. No method may block. {@code sent} and {@code received} are
 * called on the message path, once for all messages of a type that were written or read together.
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
     * Messages came from the peer, and were given to Raft or to the queue of proposals.
     *
     * @param messages how many there were, 1 or more, all of this type
     * @param bytes the size of their frames or of the post
     */
    default void received(Lane lane, MessageType type, int messages, long bytes) {}

    /** A message to the peer was dropped; also one from the peer, unless {@link #droppedReceived} is overridden. */
    default void dropped(Lane lane, MessageType type, DropReason reason) {}

    /** A message from the peer was dropped. */
    default void droppedReceived(Lane lane, MessageType type, DropReason reason) {
        dropped(lane, type, reason);
    }

    /** A message of a group to the peer was dropped. Unless it is overridden, it is counted as any other. */
    default void dropped(Lane lane, long group, MessageType type, DropReason reason) {
        dropped(lane, type, reason);
    }

    /** A message of a group from the peer was dropped. Unless it is overridden, it is counted as any other. */
    default void droppedReceived(Lane lane, long group, MessageType type, DropReason reason) {
        droppedReceived(lane, type, reason);
    }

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
    default void failed(Lane lane) {}

    /** A stream from the peer was closed because its bytes were not frames. */
    default void corrupt(Lane lane) {}

    /** A request that named the peer as its sender came with no certificate of that peer, and was refused. */
    default void impersonated() {}

    /** The peer became active, or is no longer active. */
    default void active(boolean active) {}

    /** Raft was told that the peer is unreachable. */
    default void unreachable() {}

    /** The sending of a snapshot with its data began; etcd's {@code snapshot_send_inflights_total} goes up. */
    default void snapshotSending() {}

    /**
     * The peer took the snapshot; etcd's {@code snapshot_send_success} and
     * {@code snapshot_send_total_duration_seconds}.
     *
     * @param bytes of the message and the snapshot data
     * @param nanos how long that took
     */
    default void snapshotSent(long bytes, long nanos) {}

    /**
     * The peer did not take the snapshot, or this is unknown; etcd's {@code snapshot_send_failures}.
     *
     * @param bytes how many were handed to the network
     */
    default void snapshotSendFailed(long bytes) {}

    /** A snapshot with its data began to arrive; etcd's {@code snapshot_receive_inflights_total} goes up. */
    default void snapshotReceiving() {}

    /**
     * The snapshot was taken; etcd's {@code snapshot_receive_success} and
     * {@code snapshot_receive_total_duration_seconds}.
     *
     * @param bytes of the message and the snapshot data
     * @param nanos how long that took
     */
    default void snapshotReceived(long bytes, long nanos) {}

    /**
     * The snapshot did not arrive completely, or was refused; etcd's {@code snapshot_receive_failures}.
     *
     * @param bytes how many arrived
     */
    default void snapshotReceiveFailed(long bytes) {}

    /** A snapshot is still under way, in either direction. Called at most once per second for each. */
    default void snapshotProgress(SnapshotProgress progress) {}

    /** The transfer of a snapshot was interrupted, and goes on. */
    default void snapshotRetried(Direction direction, SnapshotProgress.RetryReason reason) {}

    /** A link heartbeat or probe got a response after this many nanoseconds. */
    default void roundTrip(Lane lane, long nanos) {}
}
