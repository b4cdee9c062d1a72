package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.queue.MessageQueue;

/**
 * Estimates the age of a queue's oldest message by sampling, so that messages need no timestamps. The estimate is at
 * most two sampling intervals too low, and is too high only if urgent messages overtake the oldest one. Group messages
 * are ignored, because one flooding group would make the peer look slow. Not thread-safe.
 */
final class QueueAge {
    private final MessageQueue queue;

    /**
     * The total number of enqueued messages at the last sample. A new sample is taken once that many messages have been
     * dequeued.
     */
    private long queuedAtMark;

    private long markNanos;

    QueueAge(MessageQueue queue) {
        this.queue = queue;
    }

    /** Returns the age of the oldest message in nanoseconds, or 0 if all messages from the last sample are gone. */
    long at(long nowNanos) {
        if (queue.ungroupedRemoved() >= queuedAtMark) {
            queuedAtMark = queue.ungroupedAdded();
            markNanos = nowNanos;
        }
        return nowNanos - markNanos;
    }
}
