package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.protocol.RejectionResponse;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The operations of the {@link PeerManager} that a sidecar or a relay needs in addition to {@link RaftTransport}.
 * Thread-safe; no method blocks.
 */
public interface PeerControl {
    /** Queues a message like {@link RaftTransport#send(Envelope)}, but may delay the write until {@link #flush}. */
    void enqueue(Envelope envelope);

    /**
     * Starts writing the messages in the lane where {@code envelope} was queued. This call is cheap if the lane has
     * already been flushed.
     */
    void flush(Envelope envelope);

    /**
     * Returns a condition that holds as long as a message that is queued now could still be sent. An application that
     * delays the message must drop it otherwise, because the peer may have restarted.
     */
    BooleanSupplier watchQueue(Envelope envelope);

    /**
     * Like {@link RaftTransport#send(Envelope)}, but if the queue is full, an ungrouped message waits for space instead
     * of being dropped. The message also stops waiting if the stream closes and the next dial fails.
     *
     * @return {@code RaftCallback.ACCEPTED} if the message was queued or dropped immediately, and otherwise a stage
     *     that completes when the wait is over. Return this stage to the source transport to pause its reading
     */
    CompletionStage<Void> sendWithBackpressure(Envelope envelope);

    /**
     * Posts an ungrouped message immediately. The message bypasses queues and
     * listeners, so the caller must limit and count these posts.
     *
     * @param writing called when the connection is established. If the post fails after this call, the peer may have
     *     received the message
     * @return a stage that completes when the peer's Raft node has accepted the message. If the peer rejects the
     *     message, {@link RejectionResponse#of} returns its response
     */
    CompletionStage<Void> post(Envelope envelope, Runnable writing);

    /**
     * Sends a snapshot like {@link RaftTransport#sendSnapshot(Envelope, SnapshotSource)}.
     *
     * @param inline whether the data is the {@code snapshot.data} field, which the message omits. Unless the peer's
     *     node {@linkplain RaftNode#acceptsInline accepts this}, the peer gets one message that contains the data
     * @param onProgress called about once per second, after a retry, and when the peer's node begins to hold the
     *     snapshot. The data is not read in that state. Must not block
     * @return the outcome, with the cause of a failure
     */
    CompletionStage<Void> sendSnapshot(
            Envelope snapshot, SnapshotSource data, boolean inline, Consumer<SnapshotProgress> onProgress);

    /** Returns why a snapshot should not be stored for a peer now: it is down, or had no space for the group's last. */
    Optional<PeerUnreachableException> snapshotRefusal(MemberId peer, long group);

    /**
     * Replaces the set of peers like {@link RaftTransport#setPeers(Map)}, but uses {@code dialects} to choose each
     * member's dialect. A peer whose dialect changes is removed and added again.
     */
    void setPeers(Map<MemberId, List<URI>> members, Function<MemberId, Dialect> dialects);

    /** Returns a peer's message size limit. See {@code PeerStreams.outboundLimit}; 0 if the member is not a peer. */
    int messageLimit(MemberId peer);

    /** Returns whether a member is currently a remote. */
    boolean isRemote(MemberId id);

    /**
     * Detaches the current Raft node, which at first is the one that the transport was built with. Closes that node's
     * inbound streams, discards the messages that wait for it, and fails its posts and snapshots. Sending and reports
     * are not affected.
     *
     * @param next processes the messages of streams, posts and snapshots that begin from now on. If null, this member
     *     appears down to its peers, which get status 503
     */
    void replaceNode(@Nullable RaftNode next);

    /**
     * Reports that the application dropped a group's message after accepting it in {@link RaftCallback#process}. The
     * drop is counted as {@link DropReason#BACKLOG_FULL}. The sending member is notified, and reports the drop to its
     * own replica of the group.
     */
    void reportBacklogFull(Envelope received);

    /**
     * Makes one attempt to dial a lane's stream. If a stream is already open or being dialed, the attempt starts after
     * that stream closes. Listeners are always notified of the outcome.
     *
     * @return false if there is no attempt, because the member is not a peer or the transport is not running
     */
    boolean dial(MemberId peer, StreamType type);

    /**
     * Closes a stream as if the network had failed, or aborts the dial if the stream is not open yet. Unacknowledged
     * messages are counted as in doubt, and the stream is dialed again. Does nothing if there is no such stream.
     *
     * @param cause the reason, which is logged and passed to listeners
     */
    void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause);

    /** Logs a warning at the next dial of a remote peer if such a peer cannot reach the listen URLs. */
    void checkListener(List<URI> listen, List<URI> advertised);
}
