package dev.rafthttp.internal.relay;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import java.util.concurrent.CompletionStage;

/** Stream-level operations for a {@link TransportHooks}. Thread-safe; no method blocks. */
public interface StreamControl {

    /**
     * Makes one attempt to dial a lane's stream. If a stream is already open or being dialed, the attempt starts after
     * that stream closes. The coupler is always notified of the outcome, even if the peer is unknown.
     */
    void dial(MemberId peer, StreamType type);

    /**
     * Like {@code RaftTransport.send}, but if the queue is full, an ungrouped message waits for space instead of being
     * dropped. The message also stops waiting if the stream closes and the next dial fails.
     *
     * @return {@code RaftCallback.ACCEPTED} if the message was queued or dropped immediately, and otherwise a stage
     *     that completes when the wait is over. Return this stage to the source transport to pause its reading
     */
    CompletionStage<Void> sendWithBackpressure(Envelope envelope);

    /**
     * Posts an ungrouped message immediately, on behalf of a {@link PostForwarder}. The message bypasses queues and
     * listeners, so the caller must limit and count these posts.
     *
     * @param writing called when the connection is established. If the post fails after this call, the peer may have
     *     received the message
     * @return a stage that completes when the peer's Raft node has accepted the message. If the peer rejects the
     *     message, the exception's cause is the {@link RejectionResponse}
     */
    CompletionStage<Void> post(Envelope envelope, Runnable writing);

    /** Closes a stream or aborts its dial, if there is one. */
    void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause);
}
