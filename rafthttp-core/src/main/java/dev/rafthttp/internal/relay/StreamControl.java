package dev.rafthttp.internal.relay;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.spi.InlineSnapshotReceiver;
import java.util.concurrent.CompletionStage;

/**
 * Opens and closes a transport's streams, and tells what becomes of a message that is sent. For a
 * {@link StreamCoupler}, and for the sidecar, whose node waits for the response. Any thread. No method blocks.
 */
public interface StreamControl {

    /**
     * Dials a lane's stream to a peer once. If a stream is open or being dialled, the dial begins after the end of that
     * stream. The coupler is told the outcome, also if there is no such peer.
     */
    void dial(MemberId peer, StreamType type);

    /**
     * Queues a message, which may wait until {@link #flush}. So many messages can share a write.
     *
     * @return false if the message was dropped at once. A queued message may still be dropped later
     */
    boolean enqueue(Envelope envelope);

    /** Lets a thread write what is queued in the lane of this message. Costs little if that has been written. */
    void flush(Envelope envelope);

    /**
     * Sends a message as {@code RaftTransport.send}, but if the queue of its lane is full, a message of no group waits
     * for space instead of being dropped, at most until the stream to the peer closes and the next dial fails.
     *
     * @return {@code RaftCallback.TAKEN} if the message has been queued or dropped; otherwise a stage that is completed
     *     when it has been. The caller can return this stage to the transport from which the message came, which then
     *     does not read on
     */
    CompletionStage<Void> sendWithBackpressure(Envelope envelope);

    /**
     * The caller has taken a message of a group and then dropped it, because its own queue was full. This is counted
     * as {@code backlog_full} and reported to the group at the sender, like a drop from the transport's own backlog.
     */
    void backlogFull(Envelope received);

    /**
     * Posts a message of group 0 to its peer at once, for a {@link PostForwarder}. The message passes no queue and no
     * listener, so the caller limits and counts such posts.
     *
     * @param writing run when there is a connection. If the post fails after that, the peer may have the message
     * @return completes when the peer's Raft has taken the message. If the peer rejects it, the cause of the exception
     *     is the {@link RefusalResponse}
     */
    CompletionStage<Void> post(Envelope envelope, Runnable writing);

    /**
     * Makes this member look dead to those who send to it, because its Raft node is gone. Closes all inbound streams,
     * discards received messages that Raft has not been given, and fails arriving snapshots. Until {@link
     * #startReceiving}, peers' requests get status 503. Sending is not affected.
     *
     * <p>The caller must serialize calls of this method and {@link #startReceiving}.
     */
    void stopReceiving();

    /** Returns whether a member is a remote now. */
    boolean isRemote(MemberId member);

    /** Accepts messages again after {@link #stopReceiving}. */
    void startReceiving();

    /**
     * Sends a MsgSnap whose {@code snapshot.data} is too large for memory as a resumable upload. The peer needs an
     * {@link InlineSnapshotReceiver}. Otherwise like {@code RaftTransport.sendSnapshot}.
     *
     * @param snapshot the message without its data
     * @return completes with false if the peer does not support this. Then nothing was sent, counted or reported
     */
    CompletionStage<Boolean> sendInlineSnapshot(Envelope snapshot, SnapshotSource data);

    /** Closes a stream, or stops dialling it. Does nothing if there is none. */
    void close(MemberId peer, StreamType type, Direction direction, Throwable cause);
}
