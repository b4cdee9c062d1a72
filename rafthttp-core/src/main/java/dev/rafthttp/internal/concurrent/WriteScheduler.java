package dev.rafthttp.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Runs the mailboxes of all peers on a few shared threads, and decides when a sender may write a lane on its own thread
 * instead.
 *
 * <p>A sender that broadcasts to many peers finds every lane idle, and would perform one write per message. To avoid
 * this, a sender may write only a few lanes in a row. The remaining lanes wait for a shared thread, and accumulate
 * messages in the meantime.
 *
 * <p>Urgent tasks run first, so that heartbeats do not wait behind the entries for other peers. Thread-safe.
 */
public final class WriteScheduler {

    /**
     * A lane is considered busy if it was written within this time, because the sender will probably send another
     * message before the next write completes.
     */
    public static final long BUSY_WITHIN_NANOS = 50_000;

    /**
     * Maximum number of consecutive writes on sender threads. The limit allows one write to each lane of every peer in
     * a five-member cluster.
     */
    static final int MAX_SENDER_WRITES = 8;

    /** Maximum consecutive urgent tasks while a bulk task is waiting. */
    static final int MAX_CONSECUTIVE_URGENT = 16;

    private final Executor threads;
    private final Runnable runNext = () -> next().run();

    @GuardedBy("this") private final Queue<Runnable> urgent = new ArrayDeque<>();

    @GuardedBy("this") private final Queue<Runnable> bulk = new ArrayDeque<>();

    @GuardedBy("this") private int consecutiveUrgent;

    @GuardedBy("this") private int senderWrites;

    @GuardedBy("this") private long lastWriteNanos;

    /** @param maxThreads the maximum number of writer threads, at least 1 */
    public WriteScheduler(Executor executor, int maxThreads, Clock clock) {
        this.threads = new LimitedExecutor(executor, maxThreads);
        this.lastWriteNanos = clock.nanoTime() - BUSY_WITHIN_NANOS;
    }

    /** Creates a scheduler that uses at most half of the processors, leaving the rest for Raft and for receiving. */
    public static WriteScheduler ofProcessors(Executor executor, Clock clock) {
        return new WriteScheduler(executor, Math.max(1, Runtime.getRuntime().availableProcessors() / 2), clock);
    }

    /**
     * Returns whether a sender may write an idle lane on its own thread. This is never allowed while many lanes are
     * waiting for a thread, because a long gap between writes then indicates CPU starvation rather than low load.
     */
    public synchronized boolean tryWriteInline(long nowNanos) {
        int before = nowNanos - lastWriteNanos < BUSY_WITHIN_NANOS ? senderWrites : 0;
        if (before >= MAX_SENDER_WRITES || urgent.size() + bulk.size() > MAX_SENDER_WRITES) {
            return false;
        }
        senderWrites = before + 1;
        lastWriteNanos = nowNanos;
        return true;
    }

    /** Records a completed write. */
    public synchronized void wrote(long nowNanos) {
        lastWriteNanos = nowNanos;
    }

    /** Schedules a high-priority task for a mailbox that may have heartbeats to write. */
    public void executeUrgent(Runnable task) {
        synchronized (this) {
            urgent.add(task);
        }
        threads.execute(runNext);
    }

    /** Schedules a low-priority task for a mailbox that writes log entries. */
    public void executeBulk(Runnable task) {
        synchronized (this) {
            bulk.add(task);
        }
        threads.execute(runNext);
    }

    private synchronized Runnable next() {
        boolean isUrgent = bulk.isEmpty() || (!urgent.isEmpty() && consecutiveUrgent < MAX_CONSECUTIVE_URGENT);
        consecutiveUrgent = isUrgent && !bulk.isEmpty() ? consecutiveUrgent + 1 : 0;
        return (isUrgent ? urgent : bulk).remove();
    }
}
