package dev.rafthttp.internal.relay;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import java.util.concurrent.CompletionStage;

/** Stream-level operations for a {@link StreamCoupler}. Thread-safe; no method blocks. */
public interface StreamControl {

    /**
     * Dials a lane's stream to a peer once. If a stream is open or being dialled, the dial begins after the end of that
     * stream. The coupler is told the outcome, also if there is no such peer.
     */
    void dial(MemberId peer, StreamType type);

    /**
     * Sends a message as {@code RaftTransport.send}, but if the queue of its lane is full, a message of no group waits
     * for space instead of being dropped, at most until the stream to the peer closes and the next dial fails.
     *
     * @return {@code RaftCallback.ACCEPTED} if the message has been queued or dropped; otherwise a stage that is completed
     *     when it has been. The caller can return this stage to the transport from which the message came, which then
     *     does not read on
     */
    CompletionStage<Void> sendWithBackpressure(Envelope envelope);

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
    void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause);
}
