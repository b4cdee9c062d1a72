package dev.rafthttp.internal.relay;

import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import java.util.concurrent.CompletionStage;

/**
 * Handles {@code POST /raft} and {@code POST /raft/snapshot} in place of Raft. The transport has already validated the
 * request and its message.
 *
 * <p>The returned stage determines the response. Normal completion yields 204. A failure caused by a {@link
 * RejectionResponse} yields that response. Any other failure closes the connection, as if the member behind the relay
 * were down.
 *
 * <p>Called concurrently. Must not block.
 */
public interface PostForwarder {
    /**
     * Forwards a message.
     *
     * @param message the message, whose peer is the sender
     * @throws IllegalArgumentException if the message is malformed, which yields a 400 response
     */
    CompletionStage<Void> forward(Envelope message);

    /**
     * Like {@link #forward}, but streams the snapshot data as it arrives.
     *
     * @param data applies backpressure to the sender until it is read. Closed at the latest when the stage completes
     */
    CompletionStage<Void> forwardSnapshot(Envelope snapshot, SnapshotSource data);
}
