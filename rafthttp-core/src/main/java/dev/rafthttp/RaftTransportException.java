package dev.rafthttp;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A transport failure. The message identifies the peer and the cause. Not intended for subclassing by applications. */
public abstract class RaftTransportException extends RuntimeException {

    protected RaftTransportException(String message) {
        super(message);
    }

    protected RaftTransportException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns a description of the failure, never null. */
    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    /** Returns whether the failure is permanent, meaning that retries will fail until the configuration is changed. */
    public boolean isPermanent() {
        return false;
    }
}
