package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;
import org.jspecify.annotations.Nullable;

/** The peer cannot be reached now: it refuses connections, responds with an error, or is silent. */
public final class PeerUnreachableException extends RaftTransportException {

    public PeerUnreachableException(String message) {
        super(message);
    }

    public PeerUnreachableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
