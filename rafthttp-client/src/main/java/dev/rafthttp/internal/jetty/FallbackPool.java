package dev.rafthttp.internal.jetty;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** Jetty's pool, with daemon threads, but it {@linkplain FallbackExecutor rejects no task}, even once it stops. */
public class FallbackPool extends QueuedThreadPool {
    private final Executor tasks = new FallbackExecutor(this::enqueue, this);

    /** @param name the prefix of the threads' names */
    public FallbackPool(String name) {
        setName(name);
        setDaemon(true);
    }

    /** @param idleMillis how long a thread beyond the minimum is kept. Jetty would evict only one in that time */
    public FallbackPool(String name, int maxThreads, int minThreads, int idleMillis) {
        this(name);
        setMinThreads(minThreads);
        setMaxThreads(maxThreads);
        setIdleTimeout(idleMillis);
        setMaxEvictCount(maxThreads);
    }

    @Override
    public void execute(Runnable task) {
        tasks.execute(task);
    }

    private void enqueue(Runnable task) {
        super.execute(task);
        // Jetty checks its state before it queues a task, and may have stopped and emptied the queue in between.
        if (!isRunning() && getQueue().remove(task)) {
            throw new RejectedExecutionException(getName() + " has stopped");
        }
    }
}
