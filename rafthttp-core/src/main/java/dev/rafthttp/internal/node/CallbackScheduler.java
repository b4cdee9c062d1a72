package dev.rafthttp.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves work from the transport's threads to the node's executor, like grpc-java's {@code SerializingExecutor}. One
 * task at a time runs there, and delivers what has accumulated: first reports, then urgent messages, then those with
 * entries. The messages stay in their {@link Source} until then. See docs/adr/0022.
 *
 * <p>The node's own thread never submits a task, because it would deadlock if its queue is full, and a {@code
 * ForkJoinPool} would run it before the node's own tasks. An I/O thread submits it after its reads, and any other
 * thread asks the pool to.
 *
 * <p>Thread-safe. The monitor is held only to begin and end a task, and never while calling other code.
 */
final class CallbackScheduler {
    /**
     * After this many urgent messages have overtaken waiting entries, one message with entries is delivered. Otherwise
     * a peer or group that sends urgent messages faster than the node handles them would starve all others' entries.
     */
    static final int MAX_OVERTAKES = 64;

    /** The most messages that one source delivers while others of its priority wait. */
    static final int BATCH_MESSAGES = 256;

    /** How long one task keeps delivering. The node's own tasks on the executor, such as its timers, wait that long. */
    private static final long TASK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The limit of a task's {@linkplain Task#deliverAll overtime}, which is one tick of a typical node. */
    private static final long MAX_OVERTIME_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The delay after a rejection doubles from 1 ms up to this value, which is far below a heartbeat interval. */
    private static final int MAX_RETRY_MILLIS = 16;

    /** After the close, a task that has been rejected for this long is abandoned. */
    private static final int ABANDON_MILLIS = CallbackNode.STALL_SECONDS * 1000;

    private final Executor executor;
    private final BooleanSupplier isShutDown;
    private final Executor pool;
    private final LongSupplier clock;
    private final RateLimitedLogger log;

    private final Queue<Runnable> reports = new ConcurrentLinkedQueue<>();
    private final Queue<Source> urgent = new ConcurrentLinkedQueue<>();
    private final Queue<Source> bulk = new ConcurrentLinkedQueue<>();

    /** Whether a task is being submitted, is waiting or is running. Written with the monitor held. */
    private volatile boolean isScheduled;

    /** The number of tasks that are being submitted. A task can end before its {@code execute} has returned. */
    @GuardedBy("this") private int submissions;

    private final AtomicLong endedTasks = new AtomicLong();
    private volatile boolean closed;

    /** The number of consecutive urgent messages for which entries have waited. Owned by the running task. */
    private int overtakes;

    /** Messages of one priority that wait for a task. */
    interface Source {
        /**
         * Delivers messages until none is ready. A source that has more afterward must add itself again.
         *
         * @param onDelivered must be called after each message, and returns whether another one may follow now
         */
        void deliver(BooleanSupplier onDelivered);

        /** Called instead of {@link #deliver} after the close. A queue need not react, because its owner closes it. */
        default void cancel() {}
    }

    /** @param pool submits tasks, and must not reject tasks. One of its threads may block in the node's executor */
    CallbackScheduler(Executor executor, BooleanSupplier isShutDown, Executor pool, LongSupplier clock) {
        this.executor = executor;
        this.isShutDown = isShutDown;
        this.pool = pool;
        this.clock = clock;
        this.log = new RateLimitedLogger(CallbackScheduler.class, clock);
    }

    /** Runs a report before all messages. It must not throw. */
    void report(Runnable report) {
        reports.add(report);
        schedule();
    }

    /** Lets a source deliver once, after the others of its priority. */
    void add(Source source, boolean isBulk) {
        Queue<Source> queue = isBulk ? bulk : urgent;
        queue.add(source);
        if (closed) {
            cancelAll(queue);
        } else {
            schedule();
        }
    }

    private static void cancelAll(Queue<Source> queue) {
        for (Source source = queue.poll(); source != null; source = queue.poll()) {
            source.cancel();
        }
    }

    private boolean hasWork() {
        return !reports.isEmpty() || (!closed && (!urgent.isEmpty() || !bulk.isEmpty()));
    }

    private void schedule() {
        if (isScheduled || !tryBeginTask()) {
            return;
        }
        Runnable submit = () -> submit(0);
        if (IoThread.isCurrent()) {
            IoThread.defer(submit);
        } else {
            pool.execute(submit);
        }
    }

    private synchronized boolean tryBeginTask() {
        if (isScheduled || !hasWork()) {
            return false;
        }
        isScheduled = true;
        submissions++;
        return true;
    }

    /** After the close, the executor may accept no further task, so this one continues while there are reports. */
    private synchronized boolean tryEndTask() {
        isScheduled = closed && !reports.isEmpty() && !Interrupts.isSet();
        return !isScheduled;
    }

    private void submit(long waitedMillis) {
        String failure = new Task().submit();
        if (failure == null) {
            endSubmission();
        } else if (closed && (isShutDown.getAsBoolean() || waitedMillis >= ABANDON_MILLIS)) {
            log.warn("the callback executor {}; close the transport before shutting down its executor", failure);
            abandonTask();
        } else {
            log.warn("the callback executor {}; retrying, while received messages wait", failure);
            long delay = Math.min(waitedMillis + 1, MAX_RETRY_MILLIS);
            CompletableFuture.delayedExecutor(delay, TimeUnit.MILLISECONDS, pool)
                    .execute(() -> submit(waitedMillis + delay));
        }
    }

    private synchronized void endSubmission() {
        submissions--;
        notifyAll();
    }

    private synchronized void abandonTask() {
        isScheduled = false;
        reports.clear();
        endSubmission();
    }

    /** One task on the node's executor. */
    private final class Task implements Runnable {
        private final BooleanSupplier onDelivered = this::onDelivered;

        /** Set by the task when it starts, or by its submitter if it must not. */
        private final AtomicBoolean isDecided = new AtomicBoolean();

        private volatile @Nullable Thread submitter;
        private boolean ranInSubmitter;

        private long endNanos;
        private boolean isOvertime;
        private boolean isBulk;
        private int batch;

        /** Returns null, or what the executor did instead of accepting this task. */
        private @Nullable String submit() {
            submitter = Thread.currentThread();
            try {
                executor.execute(this);
            } catch (Throwable e) {
                FatalErrors.report(e);
                // An executor that cannot start a thread may have queued the task all the same.
                return isDecided.compareAndSet(false, true) ? "rejected a task (" + e + ")" : null;
            } finally {
                submitter = null;
            }
            return ranInSubmitter
                    ? "ran a task on the calling thread, where Raft must not be called (use AbortPolicy instead of"
                            + " CallerRunsPolicy, or an executor with its own thread)"
                    : null;
        }

        @Override
        public void run() {
            if (Thread.currentThread().equals(submitter)) {
                ranInSubmitter = true;
            } else if (isDecided.compareAndSet(false, true)) {
                try {
                    deliverAll();
                } finally {
                    end();
                }
            }
        }

        /**
         * Delivers until the time is up, and then only what is urgent. Heartbeats that have arrived during a slow call
         * must precede the election timer that became due during it. This overtime lasts no longer than the task
         * before it, so that a flood cannot starve the node's ticks.
         */
        private void deliverAll() {
            long start = clock.getAsLong();
            deliverUntil(start + TASK_NANOS);
            deliverUrgent(start);
            if (isOvertime && clock.getAsLong() - endNanos >= MAX_OVERTIME_NANOS) {
                // The slow call was itself part of the overtime.
                deliverUrgent(start);
            }
        }

        private void deliverUrgent(long start) {
            if (!urgent.isEmpty() && !Interrupts.isSet()) {
                long now = clock.getAsLong();
                isOvertime = true;
                deliverUntil(now + Math.min(now - start, MAX_OVERTIME_NANOS));
            }
        }

        private void deliverUntil(long nanos) {
            endNanos = nanos;
            boolean mayHaveMore;
            do {
                mayHaveMore = runReport() || runSource();
            } while (mayHaveMore && !isOver());
        }

        private boolean runReport() {
            Runnable report = reports.poll();
            if (report != null) {
                report.run();
            }
            return report != null;
        }

        private boolean runSource() {
            isBulk = isBulkDue();
            Source source = closed ? null : (isBulk ? bulk : urgent).poll();
            if (source != null) {
                batch = 0;
                source.deliver(onDelivered);
            }
            return source != null;
        }

        private boolean isBulkDue() {
            return !isOvertime && !bulk.isEmpty() && (urgent.isEmpty() || overtakes >= MAX_OVERTAKES);
        }

        /** Counts a delivered message, and returns whether its source may deliver another one now. */
        private boolean onDelivered() {
            overtakes = !isBulk && !bulk.isEmpty() ? overtakes + 1 : 0;
            boolean isOtherPriorityDue = isBulk ? !urgent.isEmpty() : !isOvertime && overtakes >= MAX_OVERTAKES;
            return ++batch < BATCH_MESSAGES && !isOtherPriorityDue && reports.isEmpty() && !closed && !isOver();
        }

        /** An interrupt must reach the executor, and must not fail the next call. */
        private boolean isOver() {
            return Interrupts.isSet() || clock.getAsLong() - endNanos >= 0;
        }

        private void end() {
            endedTasks.incrementAndGet();
            while (!tryEndTask()) {
                runReport();
            }
            schedule();
        }
    }

    boolean isScheduled() {
        return isScheduled;
    }

    long endedTasks() {
        return endedTasks.get();
    }

    /** Stops delivering messages, and cancels their sources. Reports are still delivered. */
    void close() {
        closed = true;
        cancelAll(urgent);
        cancelAll(bulk);
    }

    /** Implements {@link CallbackNode#flush}. */
    void flush(long millis) {
        if (!Interrupts.awaitUninterruptibly(millis, this::awaitTaskForReports)) {
            log.warn("close timed out before the callback executor accepted the last reports");
        }
    }

    private synchronized boolean awaitTaskForReports(long timeout, TimeUnit unit) throws InterruptedException {
        long end = System.nanoTime() + unit.toNanos(timeout);
        while (!reports.isEmpty() && (!isScheduled || submissions > 0)) {
            long left = end - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }
}
