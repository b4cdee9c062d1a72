package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;

/**
 * Everything that is being received already takes all the memory that it may. The stream or post that needed more is
 * ended. It may succeed later.
 */
public final class MemoryLimitException extends RaftTransportException {

    public MemoryLimitException(String message) {
        super(message);
    }
}
