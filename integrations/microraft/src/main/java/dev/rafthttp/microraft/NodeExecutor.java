package dev.rafthttp.microraft;

import dev.rafthttp.internal.util.Interrupts;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs a node on a single-threaded executor.
 *
 * @param terminated called on {@code thread} when the node terminates
 */
record NodeExecutor(ScheduledExecutorService thread, Runnable terminated)
        implements RaftNodeExecutor, RaftNodeLifecycleAware {
    /**
     * Returns an executor whose thread exits as soon as the node terminates. MicroRaft's default executor would keep
     * the JVM running until all of its timers have expired, including the timeouts of completed queries.
     */
    static NodeExecutor withOwnThread(String name) {
        ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1, task -> new Thread(task, name));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return new NodeExecutor(thread, thread::shutdown);
    }

    /** Stops a dedicated thread after its due tasks have run, so that the caller can close the node's store. */
    void awaitExit() {
        thread.shutdown();
        Interrupts.awaitUninterruptibly(Long.MAX_VALUE, thread::awaitTermination);
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    @Override
    public void submit(Runnable task) {
        thread.execute(task);
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // MicroRaft's tasks log their own failures.
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        thread.schedule(task, delay, unit);
    }

    @Override
    public void onRaftNodeTerminate() {
        terminated.run();
    }
}
