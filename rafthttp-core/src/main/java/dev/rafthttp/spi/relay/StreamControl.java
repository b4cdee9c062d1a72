package dev.rafthttp.spi.relay;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.StreamType;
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
     * Sends a message as {@code RaftTransport.send}, and tells whether it was queued.
     *
     * @return false if the message was dropped at once. A queued message may still be dropped later, when its stream
     *     closes
     */
    boolean offer(Message message);

    /**
     * Queues a message, which may wait until {@link #flush}. So many messages can share a write.
     *
     * @return as {@link #offer}
     */
    boolean enqueue(Envelope envelope);

    /** Lets a thread write what is queued in the lane of this message. Costs little if that has been written. */
    void flush(Envelope envelope);

    /**
     * Sends a message as {@code RaftTransport.send}, but if the queue of its lane is full, the message waits for space
     * instead of being dropped. It waits at most until the stream to the peer closes and the next dial fails.
     *
     * @return {@code RaftCallback.TAKEN} if the message has been queued or dropped; otherwise a stage that is completed
     *     when it has been. The caller can return this stage to the transport from which the message came, which then
     *     does not read on
     */
    CompletionStage<Void> sendWithBackpressure(Message message);

    /**
     * Posts a message of group 0 to its peer at once, for a {@link PostForwarder}. The message passes no queue and no
     * listener, so the caller limits and counts such posts.
     *
     * @param writing run when there is a connection. If the post fails after that, the peer may have the message
     * @return completes when the peer's Raft has taken the message. If the peer rejects it, the cause of the exception
     *     is the {@link RefusalResponse}
     */
    CompletionStage<Void> post(Envelope envelope, Runnable writing);

    /** Closes a stream, or stops dialling it. Does nothing if there is none. */
    void close(MemberId peer, StreamType type, Direction direction, Throwable cause);
}
