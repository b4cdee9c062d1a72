package dev.rafthttp.jetty;

import dev.rafthttp.runtime.Handover;
import java.io.Closeable;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks on another executor, on a few of its threads at a time. A task that has not begun when that executor stops is
 * closed, if it can be, as Jetty's own pool does.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while a task runs.
 */
public final class FewThreads implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(FewThreads.class);

    private final Executor executor;
    private final int threads;

    // Guarded by this.
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int working;

    /** @param threads how many tasks may run at the same time, 1 or more */
    public FewThreads(Executor executor, int threads) {
        this.executor = executor;
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            waiting.add(task);
            if (working == threads) {
                return;
            }
            working++;
        }
        Worker worker = new Worker();
        try {
            Handover.give(worker, executor);
        } catch (RejectedExecutionException stopped) {
            worker.close();
        } catch (Error e) {
            ended();
            LOG.error("no thread could be started for connections, which wait until the next one comes or goes", e);
        }
    }

    private synchronized void ended() {
        working--;
    }

    /** The next task; null if there is none, and the thread ends its work. */
    private synchronized @Nullable Runnable next() {
        Runnable task = waiting.poll();
        if (task == null) {
            working--;
        }
        return task;
    }

    /** Runs on one thread while tasks wait. */
    private final class Worker implements Runnable, Closeable {
        @Override
        public void run() {
            for (Runnable task = next(); task != null; task = next()) {
                try {
                    task.run();
                } catch (RuntimeException | Error e) {
                    LOG.error("a connection could not be opened or closed", e);
                }
            }
        }

        @Override
        public void close() {
            for (Runnable task = next(); task != null; task = next()) {
                if (task instanceof Closeable closeable) {
                    IO.close(closeable);
                }
            }
        }
    }

    @Override
    public synchronized String toString() {
        return working + " of " + threads + " threads at work, " + waiting.size() + " tasks waiting";
    }
}
