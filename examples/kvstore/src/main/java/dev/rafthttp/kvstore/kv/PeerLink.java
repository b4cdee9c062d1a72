package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;

/**
 * Connects a member to its peers. Received messages go to the {@link RaftCallback} with which the link was created.
 *
 * <p>The member's owner starts the link once and then closes it once. All other methods are thread-safe.
 */
public interface PeerLink extends AutoCloseable {

    /** Creates links. */
    @FunctionalInterface
    interface Factory {
        /** Creates a link that is not started yet. The callback receives its messages. */
        PeerLink create(RaftCallback callback);
    }

    /** Begins to send and to receive. */
    void start();

    /** Sends a message. Drops it if its peer cannot be reached now. Neither blocks nor throws. */
    void send(Message message);

    /** Whether this process can send and receive messages. */
    boolean isConnected();

    /** Whether a peer can be reached, as far as is known. */
    boolean isReachable(MemberId peer);

    /** Ends both directions, in bounded time. */
    @Override
    void close();
}
