package dev.rafthttp.internal.queue;

import dev.rafthttp.Envelope;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The bulk or the urgent messages of one peer and group, in order. Guarded by the lock of its {@link FairQueue}. */
final class Flow {
    /** The loss score halves in this time. Raft retries several times meanwhile, so the losses of a flood add up. */
    private static final long HALF_LIFE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A single loss is forgotten after two half-lives. */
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

    /** In order of decreasing service. */
    enum Priority {
        URGENT,
        NORMAL,
        /** Has recently lost messages in this queue. */
        CONGESTED,
        /** Has recently lost messages at the receiver. */
        STALLED
    }

    final Key key;
    Priority priority;

    /** Whether its consumer is still processing the previous message. */
    boolean held;

    /** The bytes that it may still send in its turn. Negative after a large message. */
    long deficit;

    /** Whether it is in one of the round-robin lists. */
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

    boolean isReady() {
        return !held && messages > 0;
    }

    boolean isIdle() {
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

    /** Counts a loss, and lowers the priority. Urgent messages outside of groups always stay first. */
    void recordLoss(Priority demoted, long nowNanos) {
        decayLosses(nowNanos);
        lossScore += SCORE_PER_LOSS;
        if (demoted.compareTo(priority) > 0 && (key.bulk || key.group != Envelope.NO_GROUP)) {
            priority = demoted;
        }
    }

    /** Updates the loss score, and restores the priority when it reaches zero. */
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
