package dev.rafthttp.admin.http;

import dev.rafthttp.internal.eventloop.EventLoop;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * The threads of an {@link ApiServer}, which a sidecar shares with its transport. The server starts and stops the pool,
 * unless it runs already.
 */
public record ServiceThreads(QueuedThreadPool pool, EventLoop loop) {
    /** Snapshots hold threads while they wait for the disk. Messages need none. */
    private static final int MAX_THREADS = 200;

    /** The loop, the selector of the transport's client, and one to work. */
    private static final int MIN_THREADS = 3;

    /** How long the threads of a burst are kept. Jetty's default ends one of them a minute. */
    private static final int IDLE_MILLIS = 5_000;

    /** Creates daemon threads whose names begin with the given one. */
    public static ServiceThreads named(String name) {
        QueuedThreadPool pool = new QueuedThreadPool(MAX_THREADS, MIN_THREADS, IDLE_MILLIS);
        pool.setName(name);
        pool.setDaemon(true);
        pool.setMaxEvictCount(MAX_THREADS);
        pool.setReservedThreads(0);
        return new ServiceThreads(pool, new EventLoop(pool));
    }
}
