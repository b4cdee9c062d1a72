package dev.rafthttp.internal.jetty;

import java.util.concurrent.Executor;
import org.eclipse.jetty.util.thread.ThreadPool;

/** A user's executor as Jetty's pool, which Jetty neither starts nor stops, and of whose threads it knows nothing. */
record BorrowedPool(Executor executor) implements ThreadPool {

    @Override
    public void execute(Runnable task) {
        executor.execute(task);
    }

    @Override
    public void join() {
        // Its owner ends it.
    }

    @Override
    public int getThreads() {
        return -1;
    }

    @Override
    public int getIdleThreads() {
        return -1;
    }

    @Override
    public boolean isLowOnThreads() {
        return false;
    }
}
