package dev.rafthttp.spi;

import java.io.IOException;

/**
 * The snapshot data of a snapshot was not stored completely. A {@code SnapshotReceiver} throws this exception so that the
 * sender is told the right reason, in etcd's words, and not that Raft failed.
 */
public final class SnapshotStoreException extends IOException {

    /** @param cause the reason. Its message is also sent to the peer */
    public SnapshotStoreException(IOException cause) {
        super(String.valueOf(cause.getMessage()), cause);
    }
}
