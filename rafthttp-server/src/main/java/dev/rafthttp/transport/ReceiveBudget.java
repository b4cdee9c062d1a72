package dev.rafthttp.transport;

import dev.rafthttp.internal.codec.MemoryBudget;

/**
 * The memory for everything that is being received: bodies, decoded messages, and messages that Raft has not taken
 * yet. Transports that share a heap can share one budget. Any thread.
 */
public final class ReceiveBudget {
    final MemoryBudget memory;

    /**
     * Creates an unused budget.
     *
     * @param bytes 4 KiB or more
     * @throws IllegalArgumentException if it is less
     */
    public ReceiveBudget(long bytes) {
        if (bytes < 4 << 10) {
            throw new IllegalArgumentException("the receive budget is " + bytes + " bytes: expected at least 4096");
        }
        memory = new MemoryBudget(bytes);
    }
}
