package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.queue.MessageQueue;

/**
 * Tells how long the oldest message of a queue has waited. It looks at the queue from time to time, so that no message
 * needs a timestamp. What it tells is at most two looks too low, and never too high, except that urgent messages may
 * have overtaken the oldest one. Groups do not count, because one that floods
 * would make its peer look slow. Belongs to one thread.
 */
final class QueueAge {
    private final MessageQueue queue;

    /** How many messages had ever been queued at the mark. Once so many have left, none is older than the mark. */
    private long queuedAtMark;

    private long markNanos;

    QueueAge(MessageQueue queue) {
        this.queue = queue;
    }

    /** The age of the oldest message, in nanoseconds; 0 if all that waited at the last look have left. */
    long at(long nowNanos) {
        if (queue.ungroupedRemoved() >= queuedAtMark) {
            queuedAtMark = queue.ungroupedAdded();
            markNanos = nowNanos;
        }
        return nowNanos - markNanos;
    }
}
