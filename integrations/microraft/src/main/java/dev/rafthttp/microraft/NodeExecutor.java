package dev.rafthttp.microraft;

import io.microraft.executor.RaftNodeExecutor;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs a node on a single-threaded executor.
 *
 * @param terminated called on {@code thread} when the node terminates
 */
record NodeExecutor(ScheduledExecutorService thread, Runnable terminated)
        implements RaftNodeExecutor, RaftNodeLifecycleAware {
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
