package dev.rafthttp.internal.relay;

import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import java.util.concurrent.CompletionStage;

/**
 * Takes, in Raft's place, what peers send to {@code POST /raft} and {@code POST /raft/snapshot}. The transport has
 * validated the request and its message as it does for Raft.
 *
 * <p>The sender's response follows from the returned stage. If it completes normally, that is 204. If it fails with an
 * exception whose cause is a {@link RefusalResponse}, the sender gets that response. After any other failure its
 * connection is closed, as if the member behind the relay were down.
 *
 * <p>Called by several threads at a time. Must not block.
 */
public interface PostForwarder {
    /**
     * Forwards a message.
     *
     * @param message its peer is the sender
     * @throws IllegalArgumentException if the message is malformed; the sender gets 400
     */
    CompletionStage<Void> forward(Envelope message);

    /**
     * Forwards a snapshot while its data arrives; otherwise as {@link #forward}.
     *
     * @param data while it is not read, the sender gets backpressure. Closed when the stage completes, if not before
     */
    CompletionStage<Void> forwardSnapshot(Envelope snapshot, SnapshotSource data);
}
