package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.util.LongMap;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Gives Raft the messages of groups from one lane of one peer. While Raft holds a message, the later ones of that group wait here, and
 * the stream is read on. A group whose backlog grows is paused at the sender ({@link GroupWindow}). Only if all backlogs together
 * exceed their memory is the stream not read.
 *
 * <p>The backlogs outlive a stream, so that the next one keeps their order, and loses nothing when it is renewed.
 *
 * <p>One thread at a time {@linkplain #take takes}. Backlogs are worked off in a mailbox. The state is guarded by this object's lock,
 * which is not held while Raft is called.
 */
final class GroupBacklogs {
    /** A group is paused at this backlog, and resumed at half of it. A Raft that takes small messages on its own thread stays below. */
    private static final int PAUSE_BYTES = 16 << 10;

    /** The most that TCP has in flight with the default settings of Linux, and a little more. */
    private static final int MAX_WINDOW = 8 << 20;

    private static final int MIN_WINDOW = 16 << 10;
    private static final int MIN_SLOTS = 16;

    /** How many messages of one backlog are given to Raft before other groups have their turn. */
    private static final int TURN_MESSAGES = 64;

    /** What has become of a message. */
    enum Result {
        TAKEN,
        DROPPED,
        /** It is counted when Raft has taken it. */
        WAITING,
        /** The same, and no further one may be read before {@link #hasSpace}. */
        FULL
    }

    private final Lane lane;
    private final Inbox inbox;
    private final Mailbox mailbox;
    private final Runnable pausedChanged;
    private final int windowSize;
    private final int slots;
    private final MemoryBudget.Charge charge;

    private final LongMap<Backlog> backlogs = new LongMap<>();
    private final Set<Long> paused = new HashSet<>();

    /** A copy of {@link #paused}; null if that has changed since. */
    private @Nullable Set<Long> published;

    private long bytes;
    private @Nullable StreamReceiver waitingForSpace;

    // Also read without the lock.
    private volatile boolean isEmpty = true;
    private volatile boolean isFull;
    private volatile boolean closed;

    /** @param delivered the count of the stream that has brought the message */
    private record Waiting(Envelope envelope, long bytes, AtomicLong delivered) {}

    private static final class Backlog {
        private final long group;

        /** The first is with Raft, or is about to be. */
        private final Queue<Waiting> queue = new ArrayDeque<>(2);

        private long bytes;
        private boolean isPaused;

        Backlog(long group) {
            this.group = group;
        }
    }

    /**
     * @param budget the peer's. The backlogs take at most half of it, which is at least eight windows
     * @param pausedChanged called without the lock
     */
    GroupBacklogs(Lane lane, Inbox inbox, MemoryBudget budget, Executor executor, Runnable pausedChanged) {
        this.lane = lane;
        this.inbox = inbox;
        this.mailbox = new Mailbox(executor);
        this.pausedChanged = pausedChanged;
        this.windowSize = (int) Math.max(MIN_WINDOW, Math.min(MAX_WINDOW, budget.maxBytes() / 16));
        this.slots = (int) Math.max(MIN_SLOTS, Math.min(GroupFrames.MAX_SLOTS, budget.maxBytes() >> 10));
        this.charge = budget.share("in the backlogs of groups").open();
    }

    int windowSize() {
        return windowSize;
    }

    /** The size of a stream's table: a slot for each KiB of the peer's memory. */
    int slots() {
        return slots;
    }

    /** @param read must have been determined before this call, so that no group that was paused by then is missing */
    synchronized GroupWindow window(long read) {
        if (published == null) {
            published = Set.copyOf(paused);
        }
        return new GroupWindow(read, windowSize, slots, published);
    }

    /** @param frameBytes 0 if the message is a repeated one, which takes no new memory */
    Result take(Envelope envelope, int frameBytes, AtomicLong delivered) {
        if (!inbox.admits(lane, envelope)) {
            return Result.DROPPED;
        }
        if (!isEmpty && append(envelope, frameBytes, delivered, false) != null) {
            return isFull ? Result.FULL : Result.WAITING;
        }
        if (closed) {
            // Its predecessors may just have been dropped.
            inbox.dropped(lane, envelope);
            return Result.DROPPED;
        }
        CompletionStage<Void> taken = inbox.process(lane, envelope);
        if (Stages.isDone(taken)) {
            return Result.TAKEN;
        }
        await(taken, Objects.requireNonNull(append(envelope, frameBytes, delivered, true)));
        return isFull ? Result.FULL : Result.WAITING;
    }

    /** Returns the backlog that has the message now; null if its group has none, and none is to be begun. */
    private @Nullable Backlog append(Envelope envelope, int frameBytes, AtomicLong delivered, boolean begins) {
        Backlog backlog;
        boolean pauses;
        synchronized (this) {
            backlog = begins ? new Backlog(envelope.group()) : backlogs.get(envelope.group());
            if (backlog == null || (closed && !begins)) {
                return null;
            }
            long size = 2 * GroupFrames.cost(0)
                    + (frameBytes == 0 ? 0 : GroupFrames.cost(DecodedSize.weight(envelope.message())));
            backlogs.put(backlog.group, backlog);
            backlog.queue.add(new Waiting(envelope, size, delivered));
            backlog.bytes += size;
            bytes += size;
            isEmpty = false;
            settleCharge();
            pauses = !backlog.isPaused && backlog.bytes >= PAUSE_BYTES && paused.size() < GroupWindow.MAX_PAUSED;
            if (pauses) {
                backlog.isPaused = true;
                paused.add(backlog.group);
                published = null;
            }
        }
        if (pauses) {
            pausedChanged.run();
        }
        return backlog;
    }

    private void settleCharge() {
        if (closed) {
            isFull = false;
            return;
        }
        try {
            charge.shrinkTo(bytes);
            charge.cover(bytes);
            isFull = false;
        } catch (MemoryLimitException backpressure) {
            isFull = true;
        }
    }

    private void await(CompletionStage<Void> taken, Backlog backlog) {
        // Not on the thread that completes the stage, which is Raft's.
        taken.whenComplete((done, failure) -> mailbox.executeLater(() -> workOff(backlog)));
    }

    /** Raft has taken the first message of a backlog. */
    private void workOff(Backlog backlog) {
        for (int i = 0; i < TURN_MESSAGES; i++) {
            Envelope next = removeFirst(backlog);
            if (next == null) {
                return;
            }
            CompletionStage<Void> taken = inbox.processLate(lane, next);
            if (!Stages.isDone(taken)) {
                await(taken, backlog);
                return;
            }
        }
        mailbox.execute(() -> workOff(backlog));
    }

    /** Returns the message that is the first now; null if the backlog is over. */
    private @Nullable Envelope removeFirst(Backlog backlog) {
        Waiting next;
        boolean resumes;
        synchronized (this) {
            Waiting taken = backlog.queue.remove();
            taken.delivered.incrementAndGet();
            backlog.bytes -= taken.bytes;
            bytes -= taken.bytes;
            next = closed ? null : backlog.queue.peek();
            if (backlog.queue.isEmpty()) {
                backlogs.remove(backlog.group);
                isEmpty = backlogs.size() == 0;
            }
            resumes = backlog.isPaused && backlog.bytes <= PAUSE_BYTES / 2;
            if (resumes) {
                backlog.isPaused = false;
                paused.remove(backlog.group);
                published = null;
            }
        }
        if (resumes) {
            pausedChanged.run();
        }
        lookForSpace();
        return next == null ? null : next.envelope;
    }

    /**
     * Whether a stream may be read. If not, it is {@linkplain StreamReceiver#resume resumed} when it may.
     *
     * @throws dev.rafthttp.PeerUnreachableException if the stream has been closed
     */
    boolean hasSpace(StreamReceiver stream) {
        if (!isFull) {
            return true;
        }
        synchronized (this) {
            // Within the lock, so that a stream that was replaced never takes the place of the newer one.
            stream.failIfClosed();
            waitingForSpace = isFull ? stream : null;
            return !isFull;
        }
    }

    /** Lets the stream go on if there is memory again. Also called from time to time, because others share the budget. */
    void lookForSpace() {
        StreamReceiver waiting = null;
        synchronized (this) {
            settleCharge();
            if (!isFull) {
                waiting = waitingForSpace;
                waitingForSpace = null;
            }
        }
        if (waiting != null) {
            waiting.resume();
        }
    }

    /** Drops the messages that Raft has not been given. */
    void close() {
        List<Waiting> dropped = new ArrayList<>();
        synchronized (this) {
            closed = true;
            charge.close();
            for (Backlog backlog : backlogs.values()) {
                Waiting withRaft = backlog.queue.remove();
                dropped.addAll(backlog.queue);
                backlog.queue.clear();
                backlog.queue.add(withRaft);
            }
        }
        dropped.forEach(each -> inbox.dropped(lane, each.envelope));
    }
}
