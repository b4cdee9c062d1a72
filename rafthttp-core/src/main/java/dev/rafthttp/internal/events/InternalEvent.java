package dev.rafthttp.internal.events;

import dev.rafthttp.Envelope;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.PeerEvent;
import java.util.Optional;

/** An event that follows the path of a {@link PeerEvent}, but that only the transport and our applications need. */
public sealed interface InternalEvent {
    /**
     * The peer reported that it dropped messages from a stream. Only the peer counts them.
     *
     * @param group the group whose backlog was full, or 0 if the peer rejected the messages
     */
    record DroppedByPeer(long group) implements InternalEvent {}

    /**
     * The peer accepted a message that was posted, or uploaded with a snapshot.
     *
     * @param dataBytes the size of the snapshot data that was sent beside the message, or 0
     */
    record Posted(Envelope envelope, long dataBytes) implements InternalEvent {}

    /**
     * A post or snapshot upload failed.
     *
     * @param dataBytes as in {@link Posted}
     * @param responded whether the peer or a proxy responded
     * @param inDoubt whether the message is {@link PeerEvent.InDoubt} rather than {@link PeerEvent.Dropped}
     */
    record PostFailed(Envelope envelope, long dataBytes, Throwable cause, boolean responded, boolean inDoubt)
            implements InternalEvent {}

    /** The peer announced its version in a stream request or response. */
    record VersionAnnounced(ServerVersion version) implements InternalEvent {}

    /** A snapshot transfer is in progress. Emitted at most once per second for each transfer. */
    record SnapshotProgressed(SnapshotProgress progress) implements InternalEvent {}

    /** A valid MsgSnap has arrived as one message, without separate data. */
    record SnapshotArrived(Envelope snapshot) implements InternalEvent {}

    /**
     * An inbound transfer of a snapshot with separate data has ended.
     *
     * @param message the MsgSnap, or the default instance if it has not arrived
     * @param failure the cause of the failure in human-readable form, or empty on success
     */
    record SnapshotReceived(SnapshotProgress last, Message message, Optional<String> failure)
            implements InternalEvent {}

    /**
     * The result of sending a MsgSnap, with or without separate data, is about to be reported to Raft.
     *
     * @param failure the cause of the failure in human-readable form, or empty on success
     */
    record SnapshotReported(Envelope snapshot, Optional<String> failure) implements InternalEvent {}
}
