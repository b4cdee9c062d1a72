package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;

/** Handles snapshots whose data is stored at the sidecar. These messages bypass the node's {@code RaftCallback}. */
@FunctionalInterface
public interface SeparateSnapshotHandler {
    /**
     * Handles a snapshot. Implementations should read the data with {@code readSnapshot}, pass the message to Raft, and
     * then call {@code deleteSnapshot}. Blocking delays only other snapshots. The thread is interrupted when the
     * session closes.
     *
     * @param dataBytes the size of the snapshot data in bytes
     * @throws Exception if handling fails. The exception is logged, and the leader sends the snapshot again
     */
    void accept(Envelope snapshot, long dataBytes) throws Exception;
}
