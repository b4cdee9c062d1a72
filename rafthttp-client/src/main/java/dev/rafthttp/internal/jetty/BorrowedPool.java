package dev.rafthttp.internal.jetty;

import java.util.concurrent.Executor;
import org.eclipse.jetty.util.thread.ThreadPool;

/** Adapts a user-supplied executor to Jetty's {@link ThreadPool}, without lifecycle management or thread statistics. */
record BorrowedPool(Executor executor) implements ThreadPool {

    @Override
    public void execute(Runnable task) {
        executor.execute(task);
    }

    @Override
    public void join() {
        // Nothing to do, because the application is responsible for shutting down its executor.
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
