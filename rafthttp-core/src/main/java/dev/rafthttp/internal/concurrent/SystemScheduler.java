package dev.rafthttp.internal.concurrent;

import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.time.Instant;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A scheduler that uses the system clocks and runs all of a transport's scheduled tasks on a single thread. */
public final class SystemScheduler implements Scheduler, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SystemScheduler.class);

    private final ScheduledExecutorService executor;
    private final boolean isOwned;
    private final RateLimitedLogger rejections = new RateLimitedLogger(SystemScheduler.class);
    private volatile boolean closed;

    /** @param threadName the name of the daemon thread, which gets the caller's context class loader */
    public SystemScheduler(String threadName) {
        ContextLoader loader = ContextLoader.current();
        ScheduledThreadPoolExecutor own = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(loader.wrap(task), threadName);
            thread.setDaemon(true);
            return thread;
        });
        own.setRemoveOnCancelPolicy(true);
        own.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        executor = own;
        isOwned = true;
    }

    /** @param executor an application-provided executor, which is never shut down */
    public SystemScheduler(ScheduledExecutorService executor) {
        this.executor = executor;
        this.isOwned = false;
    }

    /** Returns the underlying executor, so that other libraries can schedule their timers on it. */
    public ScheduledExecutorService executor() {
        return executor;
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Instant now() {
        return Instant.now();
    }

    @Override
    public Cancellable schedule(Runnable task, long delayNanos) {
        return submit(task, guarded -> executor.schedule(guarded, delayNanos, TimeUnit.NANOSECONDS));
    }

    @Override
    public Cancellable repeat(Runnable task, long delayNanos, long periodNanos) {
        return submit(
                task,
                guarded -> executor.scheduleWithFixedDelay(guarded, delayNanos, periodNanos, TimeUnit.NANOSECONDS));
    }

    private Cancellable submit(Runnable task, Function<Runnable, Future<?>> submission) {
        try {
            Future<?> future = submission.apply(() -> run(task));
            return () -> future.cancel(false);
        } catch (RejectedExecutionException shutDown) {
            if (!closed) {
                rejections.error("scheduler rejected a timer; streams may not reconnect", shutDown);
            }
            return Cancellable.NONE;
        }
    }

    /** Runs a task and logs any failure. Must not throw, because the executor stops repeating a task that throws. */
    private void run(Runnable task) {
        try {
            if (!closed) {
                Interrupts.runAsOwner(task);
            }
        } catch (Throwable e) {
            FatalErrors.report(e);
            LOG.error("unexpected error in a scheduled task", e);
        }
    }

    /** Cancels all pending tasks, and stops the thread if this scheduler owns it. */
    @Override
    public void close() {
        closed = true;
        if (isOwned) {
            executor.shutdownNow();
        }
    }
}
