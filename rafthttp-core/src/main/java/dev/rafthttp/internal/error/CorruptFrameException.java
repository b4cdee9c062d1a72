package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** Thrown when a stream contains a malformed frame. The frame is not delivered, and the stream is closed. */
public final class CorruptFrameException extends RaftTransportException {
    private final long offset;

    /** @param offset the position of the error, in bytes from the start of the stream */
    public CorruptFrameException(long offset, String reason) {
        super("corrupt frame at offset " + offset + ": " + reason);
        this.offset = offset;
    }

    public CorruptFrameException(long offset, String reason, Throwable cause) {
        super("corrupt frame at offset " + offset + ": " + reason, cause);
        this.offset = offset;
    }

    /** Returns the position of the error, in bytes from the start of the stream. */
    public long offset() {
        return offset;
    }
}
