package dev.rafthttp.internal.queue;

import dev.rafthttp.Envelope;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of messages for one peer and group. Bulk and urgent messages use separate flows. Guarded by the lock of
 * the enclosing {@link FairQueue}.
 */
public final class Flow {
    /** The half-life of the loss score. Raft retries several times within this period, so repeated drops accumulate. */
    private static final long HALF_LIFE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The amount that each dropped message adds to the loss score. The value is chosen so that the score of a single
     * drop decays to zero after two half-lives.
     */
    private static final int SCORE_PER_LOSS = 3;

    record Key(long peer, long group, boolean bulk) {
        static Key of(Envelope envelope) {
            return new Key(envelope.peer().value(), envelope.group(), QueuedMessage.isBulk(envelope));
        }

        boolean matches(Envelope envelope) {
            return group == envelope.group()
                    && peer == envelope.peer().value()
                    && bulk == QueuedMessage.isBulk(envelope);
        }
    }

    /** Scheduling priorities, from highest to lowest. */
    enum Priority {
        URGENT,
        NORMAL,
        /** This queue has recently dropped some of the flow's messages. */
        CONGESTED,
        /** The receiver has recently dropped some of the flow's messages. */
        STALLED
    }

    final Key key;
    Priority priority;

    /** Whether the consumer is still processing this flow's previous message. */
    boolean held;

    /** The bytes that this flow may still send in its turn. Negative after a large message. */
    long deficit;

    /** Whether this flow is in a round-robin list. */
    boolean scheduled;

    /** The queue's sequence number when the flow last became nonempty. */
    long backlogStart;

    private @Nullable QueuedMessage first;
    private @Nullable QueuedMessage last;
    private int messages;
    private long bytes;
    private long lossScore;
    private long lossScoreNanos;

    Flow(Key key) {
        this.key = key;
        this.priority = basePriority();
    }

    private Priority basePriority() {
        return key.bulk ? Priority.NORMAL : Priority.URGENT;
    }

    int messages() {
        return messages;
    }

    long bytes() {
        return bytes;
    }

    public boolean isReady() {
        return !held && messages > 0;
    }

    public boolean isIdle() {
        return !held && messages == 0;
    }

    boolean canDropLast() {
        return last != null && last.droppable;
    }

    QueuedMessage first() {
        return Objects.requireNonNull(first);
    }

    QueuedMessage last() {
        return Objects.requireNonNull(last);
    }

    void add(QueuedMessage message) {
        message.previous = last;
        if (last == null) {
            first = message;
        } else {
            last.next = message;
        }
        last = message;
        messages++;
        bytes += message.bytes;
    }

    void remove(QueuedMessage message) {
        if (message.previous == null) {
            first = message.next;
        } else {
            message.previous.next = message.next;
        }
        if (message.next == null) {
            last = message.previous;
        } else {
            message.next.previous = message.previous;
        }
        message.previous = null;
        message.next = null;
        messages--;
        bytes -= message.bytes;
    }

    long lossScore() {
        return lossScore;
    }

    /**
     * Records a dropped message and lowers the flow's priority. Flows of ungrouped urgent messages are never demoted.
     */
    void recordLoss(Priority demoted, long nowNanos) {
        decayLosses(nowNanos);
        lossScore += SCORE_PER_LOSS;
        if (demoted.compareTo(priority) > 0 && (key.bulk || key.group != Envelope.NO_GROUP)) {
            priority = demoted;
        }
    }

    /** Decays the loss score, and restores the priority once the score reaches zero. */
    void decayLosses(long nowNanos) {
        long halvings = lossScore == 0 ? 0 : (nowNanos - lossScoreNanos) / HALF_LIFE_NANOS;
        lossScore >>= Math.min(halvings, Long.SIZE - 1);
        lossScoreNanos += halvings * HALF_LIFE_NANOS;
        if (lossScore == 0) {
            lossScoreNanos = nowNanos;
            priority = basePriority();
        }
    }
}
