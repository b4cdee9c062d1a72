package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** Thrown when the peer's version, dialect or checksum support is incompatible with this member's. */
public final class IncompatibleVersionException extends RaftTransportException {

    public IncompatibleVersionException(String message) {
        super(message);
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
