package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;

/** Receives each MsgSnap whose data is stored at the sidecar, instead of the node's {@code RaftCallback}. */
@FunctionalInterface
public interface SeparateSnapshotHandler {
    /**
     * Reads the data with {@code readSnapshot}, passes the message to Raft, and calls {@code deleteSnapshot}. May block,
     * which delays only other snapshots. The thread is interrupted when the session ends.
     *
     * @param dataBytes the size of the separate data
     * @throws Exception to have it logged. The leader sends the snapshot again
     */
    void accept(Envelope snapshot, long dataBytes) throws Exception;
}
