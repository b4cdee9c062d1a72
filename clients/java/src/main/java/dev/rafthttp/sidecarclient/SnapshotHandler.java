package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import java.io.IOException;
import java.io.InputStream;

/** Receives snapshot data that was sent separately from its MsgSnap, and need not fit in memory. */
@FunctionalInterface
public interface SnapshotHandler {
    /**
     * Stores a snapshot's data. Each snapshot has a thread of its own, so this method may block.
     *
     * @param data the data, which is valid until this method returns. Reads fail if the session ends
     * @param size the size of the data in bytes
     * @return the message for {@link dev.rafthttp.RaftCallback#processSnapshot}, usually {@code snapshot}
     * @throws IOException to reject the snapshot. The exception's message is returned to the sender
     */
    Envelope receive(Envelope snapshot, InputStream data, long size) throws IOException;
}
