package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** A stream brought bytes that are not a frame of its format. The stream is closed, and the frame is not delivered. */
public final class CorruptFrameException extends RaftTransportException {
    private final long offset;

    /**
     * @param offset where the wrong bytes begin, in bytes from the start of the stream
     * @param reason what is wrong with them
     */
    public CorruptFrameException(long offset, String reason) {
        super("corrupt frame at offset " + offset + ": " + reason);
        this.offset = offset;
    }

    /** As {@link #CorruptFrameException(long, String)}, with the exception of the protobuf parser. */
    public CorruptFrameException(long offset, String reason, Throwable cause) {
        super("corrupt frame at offset " + offset + ": " + reason, cause);
        this.offset = offset;
    }

    /** Where the wrong bytes begin, in bytes from the start of the stream. */
    public long offset() {
        return offset;
    }
}
