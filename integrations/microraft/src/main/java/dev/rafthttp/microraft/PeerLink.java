package dev.rafthttp.microraft;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;

/**
 * Carries a member's messages to its peers. Implement it only for a transport that {@link MicroRaftMember.Builder}
 * cannot build itself; see {@link MicroRaftMember.Builder#link}. Must be thread-safe.
 */
public interface PeerLink extends AutoCloseable {
    /** Returns a link that starts and closes a transport whose peers the caller manages. */
    static PeerLink of(RaftTransport transport) {
        return new CustomLink.OfTransport(transport);
    }

    /** Starts sending and receiving. Called once. */
    void start();

    /**
     * Sends a message to the member in its {@code to} field, or drops it. Must not block, and must never deliver a
     * message twice, because a forwarded write would then be applied twice.
     */
    void send(Message message);

    /** Returns whether this process can send and receive at all. True by default. */
    default boolean isConnected() {
        return true;
    }

    /** Stops sending and receiving. Must be idempotent and bounded in time. */
    @Override
    void close();
}
