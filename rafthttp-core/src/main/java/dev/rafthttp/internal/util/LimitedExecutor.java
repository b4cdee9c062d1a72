package dev.rafthttp.internal.util;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks on another executor, on a few of its threads at a time. A task that has not begun when that executor stops is
 * closed, if it can be, as Jetty's own pool does.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while a task runs.
 */
public final class LimitedExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(LimitedExecutor.class);

    /** Threads that keep taking tasks mostly lack a processor, and more of them do not help. So they get this many looks. */
    private static final int LOOKS_WHILE_TASKS_BEGIN = 8;

    private final Executor executor;
    private final int threads;
    private final @Nullable Executor timer;

    // Guarded by this.
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    /** The workers that take tasks. One that has been replaced only finishes the task that it has. */
    private final List<Worker> workers;

    private long begunTasks;
    private boolean isTimed;

    /** At how many looks in a row tasks had waited since the look before. */
    private int looksBehind;

    /**
     * For tasks that do not block.
     *
     * @param threads how many tasks may run at the same time, 1 or more
     */
    public LimitedExecutor(Executor executor, int threads) {
        this(executor, threads, null);
    }

    private LimitedExecutor(Executor executor, int threads, @Nullable Executor timer) {
        this.executor = executor;
        this.threads = threads;
        this.timer = timer;
        // With room for all, so that a lack of memory cannot leave a task queued without a worker.
        this.workers = new ArrayList<>(threads);
    }

    /**
     * For tasks of which some block. If no task begins for some time although tasks wait, twice as many threads replace the
     * busy ones; docs/adr/0036.
     *
     * @param threads how many tasks run at the same time as long as none waits too long, 1 or more
     * @param timer runs what it is given after the time in which a task must begin, and never on the caller's thread
     */
    public static LimitedExecutor growing(Executor executor, int threads, Executor timer) {
        return new LimitedExecutor(executor, threads, timer);
    }

    @Override
    public void execute(Runnable task) {
        Worker worker = new Worker();
        synchronized (this) {
            waiting.add(task);
            if (workers.size() >= threads) {
                time();
                return;
            }
            workers.add(worker);
        }
        start(worker);
    }

    private void start(Worker worker) {
        try {
            Handover.give(worker, executor);
        } catch (RejectedExecutionException stopped) {
            worker.close();
        } catch (Error e) {
            notStarted(worker);
            LOG.error("no thread could be started for connections or reports, which wait until the next one comes", e);
        }
    }

    private synchronized void notStarted(Worker worker) {
        workers.remove(worker);
        time();
    }

    /** Makes sure that the timer runs while tasks wait. */
    private synchronized void time() {
        if (timer != null && !isTimed && !waiting.isEmpty()) {
            long begun = begunTasks;
            long due = begun + waiting.size();
            try {
                timer.execute(() -> replacements(begun, due).forEach(this::start));
                isTimed = true;
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                // The task is queued and will run, so its caller must not get an error. The next task tries again.
                LOG.debug("the wait of {} tasks is not timed", waiting.size(), e);
            }
        }
    }

    /**
     * Looks at the tasks that waited when the timer was set. Returns new workers if these tasks need them, unless the executor has
     * no threads even for the last ones.
     *
     * @param begunBefore how many tasks had begun then
     * @param dueTasks the same with those that waited
     */
    private synchronized List<Worker> replacements(long begunBefore, long dueTasks) {
        isTimed = false;
        time();
        looksBehind = begunTasks < dueTasks ? looksBehind + 1 : 0;
        boolean areTooFew = begunTasks == begunBefore || looksBehind >= LOOKS_WHILE_TASKS_BEGIN;
        if (!areTooFew || workers.stream().anyMatch(worker -> !worker.hasBegun)) {
            return List.of();
        }
        looksBehind = 0;
        int count = Math.min(waiting.size(), Math.max(threads, 2 * workers.size()));
        List<Worker> next = Stream.generate(Worker::new).limit(count).toList();
        workers.clear();
        workers.addAll(next);
        return next;
    }

    /** The next task; null if the worker ends its work. */
    private synchronized @Nullable Runnable next(Worker worker) {
        worker.hasBegun = true;
        Runnable task = workers.contains(worker) ? waiting.poll() : null;
        if (task == null) {
            workers.remove(worker);
        } else {
            begunTasks++;
        }
        return task;
    }

    /** Runs on one thread while tasks wait. */
    private final class Worker implements Runnable, Closeable {
        // Guarded by LimitedExecutor.this.
        private boolean hasBegun;

        @Override
        public void run() {
            for (Runnable task = next(this); task != null; task = next(this)) {
                try {
                    task.run();
                } catch (RuntimeException | Error e) {
                    LOG.error("a connection could not be opened or closed", e);
                }
            }
        }

        @Override
        public void close() {
            for (Runnable task = next(this); task != null; task = next(this)) {
                if (task instanceof Closeable closeable) {
                    try {
                        closeable.close();
                    } catch (IOException | RuntimeException e) {
                        LOG.debug("{} could not be closed", task, e);
                    }
                }
            }
        }
    }

    @Override
    public synchronized String toString() {
        return workers.size() + " of " + threads + " threads at work, " + waiting.size() + " tasks waiting";
    }
}
