package dev.rafthttp.microraft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.microraft.internal.node.ManagedNode;
import io.microraft.executor.RaftNodeExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one node's tasks in order, on any thread of a shared pool, and warns if one blocks. Thread-safe.
 *
 * <p>The thread that increments {@link #pending} from zero submits a run. Each task happens-before the next, because
 * its thread updates that counter afterward. Unlike the events of the transport's mailboxes, a task may block.
 */
final class NodeExecutor implements RaftNodeExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(NodeExecutor.class);

    /** The time after which a busy node yields its thread. It bounds the delay that the node causes for the others. */
    private static final long RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final int MIN_CLEANUP_SIZE = 16;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger pending = new AtomicInteger();
    private final Runnable run = this::runTasks;
    private final Executor pool;
    private final ScheduledExecutorService timer;
    private volatile @Nullable Run current;

    @GuardedBy("this") private final List<Future<?>> timers = new ArrayList<>();

    @GuardedBy("this") private int cleanupSize;

    @GuardedBy("this") private boolean isTerminated;

    private record Run(Thread thread, long startNanos) {}

    /** @param pool may reject tasks only once the node has terminated */
    NodeExecutor(Executor pool, ScheduledExecutorService timer) {
        this.pool = pool;
        this.timer = timer;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (pending.getAndIncrement() == 0 && !submitRun()) {
            runTasks();
        }
    }

    @Override
    public void submit(Runnable task) {
        execute(task);
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        startTimer(() -> execute(task), unit.toNanos(delay));
    }

    private synchronized void startTimer(Runnable task, long delayNanos) {
        if (isTerminated) {
            return;
        }
        // Removing in bulk needs no second task for each timer, and keeps the list within twice its size.
        if (timers.size() >= cleanupSize) {
            timers.removeIf(Future::isDone);
            cleanupSize = 2 * timers.size() + MIN_CLEANUP_SIZE;
        }
        timers.add(timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS));
    }

    /** Cancels the node's timers, which would keep its state and its log on the heap until they are due. */
    synchronized void onTermination() {
        isTerminated = true;
        timers.forEach(each -> each.cancel(false));
        timers.clear();
    }

    /** Returns false if the pool has shut down. The remaining tasks must still run, because they complete futures. */
    private boolean submitRun() {
        try {
            pool.execute(run);
            return true;
        } catch (RejectedExecutionException shutDown) {
            return false;
        }
    }

    private void runTasks() {
        Run started = new Run(Thread.currentThread(), System.nanoTime());
        do {
            current = started;
            runTask(tasks.remove());
            current = null;
        } while (pending.decrementAndGet() > 0 && (System.nanoTime() - started.startNanos < RUN_NANOS || !submitRun()));
    }

    private static void runTask(Runnable task) {
        try {
            Interrupts.runUserCode(task);
        } catch (Throwable e) {
            FatalErrors.report(e);
            LOG.error("unexpected error in a task of a Raft node", e);
        }
    }

    /** Warns whenever a task blocks for longer than the node's leader timeout, until the node terminates. */
    void watch(ManagedNode node) {
        check(node, null);
    }

    private void check(ManagedNode node, @Nullable Run reported) {
        if (node.isStopped()) {
            return;
        }
        long timeoutSeconds = node.node().getConfig().getLeaderHeartbeatTimeoutSecs();
        long timeout = TimeUnit.SECONDS.toNanos(timeoutSeconds);
        Run running = current;
        long elapsed = running == null ? 0 : System.nanoTime() - running.startNanos;
        if (running == null || elapsed < timeout) {
            startTimer(() -> check(node, null), timeout - elapsed);
            return;
        }
        if (!running.equals(reported)) {
            Throwable location = new Throwable("stack of the blocked thread");
            location.setStackTrace(running.thread.getStackTrace());
            LOG.warn(
                    "{} has blocked thread {} for more than its leader timeout of {} s, and can neither lead nor vote",
                    node.name(),
                    running.thread.getName(),
                    timeoutSeconds,
                    location);
        }
        startTimer(() -> check(node, running), timeout);
    }
}
