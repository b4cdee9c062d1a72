package dev.rafthttp.internal.snapshot;

import dev.rafthttp.MemberId;
import java.io.IOException;

/** The rules of a receiver that keeps complete snapshots in the directory of the uploads. Every method may block. */
public interface SnapshotRetention {
    /** Admits everybody, and evicts nothing. */
    SnapshotRetention NONE = new SnapshotRetention() {};

    /**
     * Called before an upload begins.
     *
     * @param partialBytes how many bytes of it are in the directory already
     * @throws IOException if the sender may store no more. It is told the message, with 507
     */
    default void admit(MemberId sender, long partialBytes) throws IOException {}

    /** How many bytes {@link #evict} could free. */
    default long evictableBytes() throws IOException {
        return 0;
    }

    /** Deletes complete snapshots until so many bytes are free, or no more may be deleted. */
    default void evict(long freeBytes) throws IOException {}
}
