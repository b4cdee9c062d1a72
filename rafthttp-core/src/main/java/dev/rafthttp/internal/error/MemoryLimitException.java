package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/** Thrown when the memory budget is exhausted. The affected stream or post is aborted; a retry may succeed. */
public final class MemoryLimitException extends RaftTransportException {

    public MemoryLimitException(String message) {
        super(message);
    }
}
