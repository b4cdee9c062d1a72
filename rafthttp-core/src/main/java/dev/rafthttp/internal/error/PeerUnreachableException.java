package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;
import org.jspecify.annotations.Nullable;

/** Thrown when a peer refuses connections, responds with an error, or times out. */
public final class PeerUnreachableException extends RaftTransportException {

    public PeerUnreachableException(String message) {
        super(message);
    }

    public PeerUnreachableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
