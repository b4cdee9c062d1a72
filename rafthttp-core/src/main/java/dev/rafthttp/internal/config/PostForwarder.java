package dev.rafthttp.internal.config;

import dev.rafthttp.Envelope;
import java.util.concurrent.CompletionStage;

/**
 * Handles {@code POST /raft} requests that would otherwise be passed to Raft. The
 * transport has already validated the request and its message.
 *
 * <p>The returned stage determines the response. If it completes normally, the status is 204. If it fails with a {@link
 * RejectionResponse} as the cause, that response is sent. Any other failure closes the connection, as if the member
 * behind the relay were down.
 *
 * <p>Methods are called concurrently and must not block.
 */
public interface PostForwarder {
    /**
     * Forwards a message.
     *
     * @param message the message, whose peer is the sender
     * @throws IllegalArgumentException if the message is malformed, which yields a 400 response
     */
    CompletionStage<Void> forward(Envelope message);
}
