package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.queue.MessageQueue;

/**
 * Estimates the age of a queue's oldest message by sampling, so that messages do not need timestamps. The age may be
 * underestimated by up to two sampling intervals. It is overestimated only if urgent messages overtake the oldest
 * message. Group messages are ignored, because a single overloaded group would make the whole peer appear slow. Not
 * thread-safe.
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

    /**
     * Returns the estimated age of the oldest message in nanoseconds, or 0 if all messages that were queued at the last
     * sample have been dequeued.
     */
    long at(long nowNanos) {
        if (queue.ungroupedRemoved() >= queuedAtMark) {
            queuedAtMark = queue.ungroupedAdded();
            markNanos = nowNanos;
        }
        return nowNanos - markNanos;
    }
}
