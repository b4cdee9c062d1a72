package dev.rafthttp;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The transport's errors, with one subclass per cause. Messages name the peer, the limit and the wrong value. */
public abstract class RaftTransportException extends RuntimeException {

    protected RaftTransportException(String message) {
        super(message);
    }

    protected RaftTransportException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** What happened, with the peer, value and limit; never null. */
    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    /** Whether the peer will give the same response until somebody changes a configuration. */
    public boolean isPermanent() {
        return false;
    }
}
