package dev.rafthttp.internal.relay;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import java.util.concurrent.CompletionStage;

/** Stream-level operations for a {@link StreamCoupler}. Thread-safe; no method blocks. */
public interface StreamControl {

    /**
     * Dials a lane's stream once. If a stream is open or being dialed, the dial starts after that stream ends. The
     * coupler is always notified of the outcome, even if the peer is unknown.
     */
    void dial(MemberId peer, StreamType type);

    /**
     * Like {@code RaftTransport.send}, but an ungrouped message waits for space in a full queue instead of being
     * dropped. The wait ends at the latest when the stream closes and the next dial fails.
     *
     * @return {@code RaftCallback.ACCEPTED} if the message was queued or dropped, otherwise a stage that completes when
     *     it is. Returning this stage to the source transport pauses its reading
     */
    CompletionStage<Void> sendWithBackpressure(Envelope envelope);

    /**
     * Posts an ungrouped message immediately, for a {@link PostForwarder}. The message bypasses queues and listeners,
     * so the caller must limit and count these posts.
     *
     * @param writing runs once connected. If the post fails after that, the peer may have received the message
     * @return a stage that completes when the peer's Raft node has accepted the message. On rejection, the exception's
     *     cause is the {@link RejectionResponse}
     */
    CompletionStage<Void> post(Envelope envelope, Runnable writing);

    /** Closes a stream or aborts its dial, if there is one. */
    void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause);
}
