package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.LimitedExecutor;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Decides whether a sender writes a lane itself, and has the few threads that run the mailboxes of all peers otherwise.
 *
 * <p>A sender that sends to many peers in turn finds every lane idle. If it wrote to all of them itself, each message would be a
 * write of its own. So it may write only a few lanes in a row. The others wait here for a thread, and messages gather in them.
 *
 * <p>Urgent turns come first, because heartbeats must not wait until every peer has received its entries. Any thread.
 */
public final class WriteScheduler {

    /** A lane that was written less than this long ago is busy: its sender is likely to send again before a write is complete. */
    static final long BUSY_WITHIN_NANOS = 50_000;

    /** How many lanes senders may write without such a pause: both lanes of each peer in a cluster of five. */
    static final int SENDERS_WRITES = 8;

    /** How many urgent turns may run in a row while a bulk turn waits. */
    static final int URGENT_IN_A_ROW = 16;

    private final Executor threads;
    private final Runnable runNext = () -> next().run();

    // Guarded by this.
    private final Queue<Runnable> urgent = new ArrayDeque<>();
    private final Queue<Runnable> bulk = new ArrayDeque<>();
    private int urgentInARow;
    private int sendersWrites;
    private long lastWriteNanos;

    /** @param maxThreads 1 or more */
    public WriteScheduler(Executor executor, int maxThreads, Clock clock) {
        this.threads = new LimitedExecutor(executor, maxThreads);
        this.lastWriteNanos = clock.nanoTime() - BUSY_WITHIN_NANOS;
    }

    /** Uses at most half of the processors, so that the others are free for Raft and for receiving. */
    static WriteScheduler ofProcessors(Executor executor, Clock clock) {
        return new WriteScheduler(executor, Math.max(1, Runtime.getRuntime().availableProcessors() / 2), clock);
    }

    /**
     * Whether a sender that has found a lane idle writes it itself. While many lanes wait, a pause between writes means that the
     * threads get no processor, and not that there is little to do.
     */
    synchronized boolean letSenderWrite(long nowNanos) {
        int before = nowNanos - lastWriteNanos < BUSY_WITHIN_NANOS ? sendersWrites : 0;
        if (before >= SENDERS_WRITES || urgent.size() + bulk.size() > SENDERS_WRITES) {
            return false;
        }
        sendersWrites = before + 1;
        lastWriteNanos = nowNanos;
        return true;
    }

    /** A lane has just been written. */
    synchronized void wrote(long nowNanos) {
        lastWriteNanos = nowNanos;
    }

    /** Runs the turn of a mailbox that may have heartbeats to write. */
    public void executeUrgent(Runnable turn) {
        add(urgent, turn);
    }

    /** Runs the turn of a mailbox that writes entries. */
    void executeBulk(Runnable turn) {
        add(bulk, turn);
    }

    private void add(Queue<Runnable> turns, Runnable turn) {
        synchronized (this) {
            turns.add(turn);
        }
        threads.execute(runNext);
    }

    private synchronized Runnable next() {
        boolean isUrgent = bulk.isEmpty() || (!urgent.isEmpty() && urgentInARow < URGENT_IN_A_ROW);
        urgentInARow = isUrgent && !bulk.isEmpty() ? urgentInARow + 1 : 0;
        return (isUrgent ? urgent : bulk).remove();
    }
}
