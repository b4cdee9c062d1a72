package dev.rafthttp.internal.snapshot;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import java.util.concurrent.CompletionStage;

/** One way of sending a snapshot. It closes the data, and tells its {@link SnapshotDelivery} how it ended. Any thread. */
public interface SnapshotTransfer {
    /**
     * Begins to send. Call once.
     *
     * @return completed with the outcome, after the data was closed
     */
    CompletionStage<Void> send();

    /** Fails the transfer, unless it has ended. */
    void end(RaftTransportException cause);

    /** The peer no longer has the URL that is in use. A transfer that cannot go on at another one fails. */
    default void moved(RaftTransportException cause) {
        end(cause);
    }
}
