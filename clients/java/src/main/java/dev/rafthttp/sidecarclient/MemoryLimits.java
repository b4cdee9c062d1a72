package dev.rafthttp.sidecarclient;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.SnapshotMemory;

/**
 * How much heap the messages that wait in a client may occupy, in bytes.
 *
 * @param received the budget for all received messages
 * @param proposalBytes the limit for the forwarded proposals among them, which pile up while there is no leader
 * @param sendQueueBytes the limit for each of the two queues to the sidecar
 * @param snapshotBytes the separate limit for the snapshots that are read into memory
 */
record MemoryLimits(MemoryBudget received, long proposalBytes, long sendQueueBytes, long snapshotBytes) {
    private static final long QUEUE_BYTES = 32 << 20;

    /**
     * The smallest total, as a multiple of the largest message. Received messages get half of it, and a decoded one is
     * charged up to three times its size.
     */
    static final int MIN_MESSAGES = 8;

    static final MemoryLimits DEFAULT =
            new MemoryLimits(MemoryBudget.ofProcess(), QUEUE_BYTES, QUEUE_BYTES, SnapshotMemory.DEFAULT_BYTES);

    /** Divides a total between the two directions. */
    static MemoryLimits of(long totalBytes) {
        long sendQueueBytes = Math.min(QUEUE_BYTES, totalBytes / 4);
        long receivedBytes = totalBytes - 2 * sendQueueBytes;
        // A total of half the heap for the messages, and as much for the snapshots, would leave nothing to the node.
        long snapshotBytes = Math.min(totalBytes, SnapshotMemory.DEFAULT_BYTES);
        return new MemoryLimits(new MemoryBudget(receivedBytes), receivedBytes, sendQueueBytes, snapshotBytes);
    }
}
