package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/**
 * A frame, message or body is larger than its limit, or would be after it is decoded. The stream that brought it is
 * closed.
 */
public final class FrameTooLargeException extends RaftTransportException {

    public FrameTooLargeException(String message) {
        super(message);
    }
}
