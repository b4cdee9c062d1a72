package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;

/**
 * Connects a member to its peers. Received messages are delivered to the link's {@link RaftCallback}.
 *
 * <p>The owner calls {@link #start} and {@link #close} once each. All other methods are thread-safe.
 */
public interface PeerLink extends AutoCloseable {

    /** A factory for peer links. */
    @FunctionalInterface
    interface Factory {
        /** Creates an unstarted link that delivers received messages to the callback. */
        PeerLink create(RaftCallback callback);
    }

    /** Starts sending and receiving. */
    void start();

    /** Sends a message, or drops it if the peer is unreachable. Never blocks or throws. */
    void send(Message message);

    /** Returns whether this process can send and receive messages. */
    boolean isConnected();

    /** Returns whether a peer is believed to be reachable. */
    boolean isReachable(MemberId peer);

    /** Stops sending and receiving. Never blocks indefinitely. */
    @Override
    void close();
}
