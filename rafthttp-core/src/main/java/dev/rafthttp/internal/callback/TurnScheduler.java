package dev.rafthttp.internal.callback;

import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.Interrupts;
import dev.rafthttp.internal.util.IoThread;
import dev.rafthttp.internal.util.RateLimitedLogger;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves work from the transport's threads to the node's executor, like grpc-java's {@code SerializingExecutor}. One
 * task at a time runs there, called a <em>turn</em>, and delivers what has accumulated: first reports, then urgent
 * messages, then those with entries. The messages stay in their {@link Source} until then. See docs/adr/0022.
 *
 * <p>The node's own thread never submits a turn, because it would deadlock if its queue is full, and a {@code
 * ForkJoinPool} would run that turn before the node's other tasks. A selector thread submits it after its reads, and
 * any other thread asks the pool to.
 *
 * <p>Thread-safe, and holds no lock.
 */
final class TurnScheduler {
    /**
     * After this many urgent messages have overtaken waiting entries, one message with entries is delivered. Otherwise
     * a peer or group that sends urgent messages faster than the node handles them would starve all others' entries.
     */
    static final int MAX_OVERTAKES = 64;

    /** The most messages that one source delivers while others of its priority wait. */
    static final int BATCH_MESSAGES = 256;

    /** How long one turn keeps delivering. The node's own tasks on the executor, such as its timers, wait that long. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The delay after a rejection doubles from 1 ms up to this value, which is far below a heartbeat interval. */
    private static final int MAX_RETRY_MILLIS = 16;

    private static final CountDownLatch SUBMITTED = new CountDownLatch(0);

    private final Executor executor;
    private final Executor pool;
    private final LongSupplier clock;
    private final RateLimitedLogger log;

    private final Queue<Runnable> reports = new ConcurrentLinkedQueue<>();
    private final Queue<Source> urgent = new ConcurrentLinkedQueue<>();
    private final Queue<Source> bulk = new ConcurrentLinkedQueue<>();

    /**
     * Set while a turn is being submitted, is waiting or is running. Whoever sets it must submit one, and the latch
     * opens when that is done.
     */
    private final AtomicReference<@Nullable CountDownLatch> scheduled = new AtomicReference<>();

    private final AtomicLong endedTurns = new AtomicLong();
    private volatile boolean closed;

    /** The number of consecutive urgent messages for which entries have waited. Owned by the running turn. */
    private int overtakes;

    /** Messages of one priority that wait for a turn. */
    interface Source {
        /**
         * Delivers messages until none is ready or {@link Turn#onDelivered} returns false. A source that has more must
         * {@linkplain TurnScheduler#add add} itself again.
         */
        void deliver(Turn turn);
    }

    /** @param pool submits turns, and must not reject tasks. One of its threads may block in the node's executor */
    TurnScheduler(Executor executor, Executor pool, LongSupplier clock) {
        this.executor = executor;
        this.pool = pool;
        this.clock = clock;
        this.log = new RateLimitedLogger(TurnScheduler.class, clock);
    }

    /** Runs a report before all messages. It must not throw. */
    void report(Runnable report) {
        reports.add(report);
        schedule();
    }

    /** Lets a source deliver once, after the others of its priority. */
    void add(Source source, boolean isBulk) {
        (isBulk ? bulk : urgent).add(source);
        schedule();
    }

    private void schedule() {
        if (isScheduled()) {
            return;
        }
        CountDownLatch submitted = new CountDownLatch(1);
        if (!scheduled.compareAndSet(null, submitted)) {
            return;
        }
        Runnable submit = () -> submit(submitted, 1);
        if (IoThread.isCurrent()) {
            IoThread.defer(submit);
        } else {
            pool.execute(submit);
        }
    }

    private void submit(CountDownLatch submitted, int retryMillis) {
        String failure = new Turn().submit();
        if (failure == null) {
            submitted.countDown();
        } else if (closed) {
            log.warn("the callback executor {}; close the transport before shutting down its executor", failure);
            scheduled.set(null);
            submitted.countDown();
        } else {
            log.warn("the callback executor {}; retrying, while received messages wait", failure);
            CompletableFuture.delayedExecutor(retryMillis, TimeUnit.MILLISECONDS, pool)
                    .execute(() -> submit(submitted, Math.min(2 * retryMillis, MAX_RETRY_MILLIS)));
        }
    }

    /** One task on the node's executor. */
    final class Turn implements Runnable {
        /** Set by the turn when it starts, or by its submitter if it must not. */
        private final AtomicBoolean isDecided = new AtomicBoolean();

        private volatile @Nullable Thread submitter;
        private boolean ranInSubmitter;

        private long startNanos;
        private boolean isBulk;
        private int batch;

        /** Returns null, or what the executor did instead of accepting this turn. */
        private @Nullable String submit() {
            submitter = Thread.currentThread();
            try {
                executor.execute(this);
            } catch (RuntimeException | Error e) {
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

        private void deliverAll() {
            startNanos = clock.getAsLong();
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
            isBulk = urgent.isEmpty() || (overtakes >= MAX_OVERTAKES && !bulk.isEmpty());
            Source source = closed ? null : (isBulk ? bulk : urgent).poll();
            if (source != null) {
                batch = 0;
                source.deliver(this);
            }
            return source != null;
        }

        /** Counts a delivered message, and returns whether its source may deliver another one now. */
        boolean onDelivered() {
            overtakes = !isBulk && !bulk.isEmpty() ? overtakes + 1 : 0;
            boolean isOtherPriorityDue = isBulk ? !urgent.isEmpty() : overtakes >= MAX_OVERTAKES;
            return ++batch < BATCH_MESSAGES && !isOtherPriorityDue && reports.isEmpty() && !closed && !isOver();
        }

        /** An interrupt must reach the executor, and must not fail the next call. */
        private boolean isOver() {
            return Interrupts.isSet() || clock.getAsLong() - startNanos >= TURN_NANOS;
        }

        private void end() {
            endedTurns.incrementAndGet();
            scheduled.set(null);
            // After the close, the executor may accept no further task, so this one delivers the remaining reports.
            while (closed && !Interrupts.isSet() && !reports.isEmpty() && scheduled.compareAndSet(null, SUBMITTED)) {
                runReport();
                scheduled.set(null);
            }
            if (!reports.isEmpty() || (!closed && (!urgent.isEmpty() || !bulk.isEmpty()))) {
                schedule();
            }
        }
    }

    boolean isScheduled() {
        return scheduled.get() != null;
    }

    long endedTurns() {
        return endedTurns.get();
    }

    /** Stops delivering messages, which their sources must then drop. Reports are still delivered, without retries. */
    void close() {
        closed = true;
    }

    /** Implements {@link ExecutorHandoff#flush}. */
    void flush(long millis) {
        if (reports.isEmpty()) {
            return;
        }
        // A turn that has just ended may not have scheduled its successor yet.
        schedule();
        CountDownLatch submitted = scheduled.get();
        if (submitted != null && !Interrupts.awaitUninterruptibly(millis, submitted::await)) {
            log.warn("close timed out before the callback executor accepted the last reports");
        }
    }

    boolean isClosed() {
        return closed;
    }
}
