package dev.rafthttp.internal.snapshot;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import java.util.concurrent.CompletionStage;

/** One way of sending a snapshot. It reports the outcome to its {@link SnapshotDelivery}. Any thread. */
public interface SnapshotTransfer {
    /**
     * Begins to send. Call once.
     *
     * @return completed with the outcome
     */
    CompletionStage<Void> send();

    /** Fails the transfer, unless it has ended. */
    void end(RaftTransportException cause);

    /** The peer no longer has the URL that is in use. A transfer that cannot go on at another one fails. */
    default void moved(RaftTransportException cause) {
        end(cause);
    }
}
