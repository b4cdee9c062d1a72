package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.RaftTransportException;
import java.util.concurrent.CompletionStage;

/** Transfers one snapshot and reports the outcome to its {@link SnapshotDelivery}. Thread-safe. */
public interface SnapshotTransfer {
    /** Starts the transfer, and returns a stage that completes with its outcome. Call once. */
    CompletionStage<Void> send();

    /** Fails the transfer, unless it has ended. */
    void end(RaftTransportException cause);

    /** Called when the URL in use no longer belongs to the peer. A transfer that cannot resume at another URL fails. */
    default void moved(RaftTransportException cause) {
        end(cause);
    }
}
