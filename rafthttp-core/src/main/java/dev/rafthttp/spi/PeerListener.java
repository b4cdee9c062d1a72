package dev.rafthttp.spi;

import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.MessageType;

/**
 * Observes the link to one peer, typically for metrics.
 *
 * <p>An event is emitted after the state change that it announces, so it is safe to wait for an event and then act. For
 * example, when an outbound stream is reported as lost, its queue has been dropped, the peer's status counts the drops,
 * and a message that is sent now waits for the next dial, is dropped, or in etcd's dialect is posted. The status may
 * also show later changes.
 *
 * <p>Methods may be called concurrently on any thread, and must not block. They are called without a lock, and may call
 * the transport. Stream events are ordered per lane and direction. {@link #sent} and {@link #received} run on the
 * message path, once for consecutive messages of one type, and are methods so that nothing is allocated for them.
 */
@FunctionalInterface
public interface PeerListener {
    /** A listener that ignores all events. */
    PeerListener NONE = event -> {};

    /** Called for each event. The peer's counters already include it, and Raft is notified afterward. */
    void onEvent(PeerEvent event);

    /**
     * Called when messages are written to a stream or sent in a post.
     *
     * @param messages the number of messages, at least 1
     * @param bytes the total size of their frames, or the size of the post
     */
    default void sent(Lane lane, MessageType type, int messages, long bytes) {}

    /**
     * Called when received messages are passed to Raft or added to a backlog.
     *
     * @param messages the number of messages, at least 1
     * @param bytes the total size of their frames, or the size of the post
     */
    default void received(Lane lane, MessageType type, int messages, long bytes) {}
}
