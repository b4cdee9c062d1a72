package dev.rafthttp.sidecarclient;

import dev.rafthttp.RaftTransportException;

/** Indicates that the sidecar belongs to another member or cluster. The node must stop. */
public final class WrongSidecarException extends RaftTransportException {
    WrongSidecarException(String message) {
        super(message);
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
