package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.Interrupts;
import java.util.concurrent.Executor;
import org.eclipse.jetty.util.thread.ThreadPool;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a user-supplied executor to Jetty's {@link ThreadPool}, without lifecycle management or thread statistics. It
 * {@linkplain FallbackExecutor rejects no task}, except while the transport starts. Thread-safe.
 */
final class BorrowedPool implements ThreadPool {
    private final Executor executor;
    private final Executor fallback;
    private final OwnThreads own;

    private volatile @Nullable Thread starter;

    BorrowedPool(Executor supplied, String name, OwnThreads own) {
        this.executor = task -> Interrupts.runUserCode(() -> supplied.execute(task));
        this.own = own;
        fallback = new FallbackExecutor(executor, task -> {
            Thread spare = new Thread(task, name + "-late");
            spare.setDaemon(true);
            return spare;
        });
    }

    /**
     * Runs steps that fail if the executor rejects a task of theirs. Selectors and acceptors never return, so they must
     * not get the spare thread.
     */
    void withoutFallback(Runnable steps) {
        starter = Thread.currentThread();
        try {
            steps.run();
        } finally {
            starter = null;
        }
    }

    @Override
    public void execute(Runnable task) {
        (Thread.currentThread().equals(starter) ? executor : fallback).execute(own.mark(task));
    }

    /** Like {@link #execute}, but also uses the fallback while the transport starts. */
    void executeOrFallBack(Runnable task) {
        fallback.execute(own.mark(task));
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
