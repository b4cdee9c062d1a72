package dev.rafthttp;

/** The versions of this member and the peer cannot work together (412). */
public final class IncompatibleVersionException extends RaftTransportException {

    public IncompatibleVersionException(String message) {
        super(message);
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
