package dev.rafthttp.admin.eventloop;

import dev.rafthttp.internal.util.EventLoopThread;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;

/** A selector pinned to one {@link EventLoopThread}. As an executor, it runs tasks on that thread between selects. */
final class LoopSelector extends ManagedSelector implements Executor {

    /** @param manager the selector manager, whose executor must have been wrapped with {@link #pinning} */
    LoopSelector(SelectorManager manager, int id) {
        super(manager, id);
    }

    /**
     * Wraps a pool to hide its reserved threads. Jetty would otherwise move the selector to one of those threads before
     * each blocking task.
     */
    @SuppressWarnings("UnnecessaryMethodReference") // The result must not be a TryExecutor.
    static Executor pinning(Executor pool) {
        return pool::execute;
    }

    @Override
    public void execute(Runnable task) {
        submit(selector -> task.run());
    }

    @Override
    protected void doStart() throws Exception {
        // Queue this task first, so that the thread is marked as an event loop thread before the selector is considered
        // started.
        execute(() -> EventLoopThread.enter(this));
        super.doStart();
    }

    @Override
    protected void doStop() throws Exception {
        execute(EventLoopThread::exit);
        super.doStop();
    }
}
