package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** This member and the peer cannot work together: incompatible versions, dialects or checksum support. */
public final class IncompatibleVersionException extends RaftTransportException {

    public IncompatibleVersionException(String message) {
        super(message);
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
