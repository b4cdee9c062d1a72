package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** Thrown when the peer belongs to another cluster, or is not the member that was addressed (HTTP 412). */
public final class ClusterMismatchException extends RaftTransportException {

    public ClusterMismatchException(String message) {
        super(message);
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
