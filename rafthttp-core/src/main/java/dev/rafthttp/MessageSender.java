package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.AsyncSnapshotData;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The traffic of a {@link RaftTransport}: sends messages and snapshots to peers. Any thread. */
public interface MessageSender {

    /**
     * Sends one message to the member in its {@code to} field. Neither blocks nor throws. A message that cannot be
     * queued is dropped, counted, and reported with {@link RaftCallback#reportUnreachable}. Messages with
     * {@code to = 0} are ignored, because Raft uses 0 for messages to itself.
     *
     * <p>Messages that one thread sends arrive in the order of the calls if they are of the same class (urgent or bulk)
     * and use the same stream. Each message arrives at most once, and unchanged.
     */
    void send(Message message);

    /** Sends messages in order, each as {@link #send(Message)} does. */
    default void send(List<Message> messages) {
        for (Message message : messages) {
            send(message);
        }
    }

    /**
     * Sends a snapshot with its data, on a connection of its own; etcd's {@code SendSnapshot}. Does not block.
     * Threads of the transport read the snapshot data, as fast as the peer takes it, into one buffer of 64 KiB.
     *
     * <p>The result is reported with {@link RaftCallback#reportSnapshot}, exactly once. A failure is also reported with
     * {@link RaftCallback#reportUnreachable}. The snapshot fails in these cases:
     *
     * <ul>
     *   <li>the peer refuses it, or makes no progress for the configured snapshot timeout;
     *   <li>the peer is unknown, paused or removed, or too many snapshots are already being sent to it;
     *   <li>the transport is closed.
     * </ul>
     *
     * @param message a MsgSnap to the member in its {@code to} field
     * @param data read by one thread at a time, and always closed. It may be closed while a read blocks; the read
     *     should then end. The snapshot fails if the snapshot data cannot be read, or does not have {@code size} bytes. A
     *     data that arrives over a network can be an {@link AsyncSnapshotData}, for which no thread waits
     * @param size the size of the snapshot data in bytes, or -1 if it is unknown
     * @return completed when the peer has stored the snapshot data and its Raft has taken the message, or exceptionally with
     *     a {@link RaftTransportException}. In both cases {@code data} has been closed. Completed on one of the
     *     transport's threads
     * @throws IllegalArgumentException if the message has another type, or {@code size} is below -1. {@code data}
     *     is then not closed
     */
    CompletionStage<Void> sendSnapshot(Message message, InputStream data, long size);
}
