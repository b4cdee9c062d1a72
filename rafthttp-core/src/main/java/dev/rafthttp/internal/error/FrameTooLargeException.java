package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** Thrown when the encoded or decoded size of a frame, message or body exceeds its limit. The stream is closed. */
public final class FrameTooLargeException extends RaftTransportException {

    public FrameTooLargeException(String message) {
        super(message);
    }
}
