package dev.rafthttp.sidecar.session;

import dev.rafthttp.internal.concurrent.LimitedExecutor;
import java.util.concurrent.Executor;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * The threads that serve the node's connections, besides the selector.
 *
 * @param pool handles the session's large frames
 * @param disk reads and writes snapshot data. It is a limited share of the pool, so that a slow disk delays only
 *     snapshots
 * @param scheduler runs tasks that do not block
 */
public record SessionThreads(Executor pool, Executor disk, Scheduler scheduler) {
    private static final int DISK_THREADS = 8;

    public SessionThreads(Executor pool, Scheduler scheduler) {
        this(pool, new LimitedExecutor(pool, DISK_THREADS), scheduler);
    }
}
