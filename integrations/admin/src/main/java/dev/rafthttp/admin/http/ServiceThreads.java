package dev.rafthttp.admin.http;

import dev.rafthttp.internal.jetty.FallbackPool;

/**
 * Creates the thread pool of an {@link ApiServer}, which a sidecar shares with its transport. The server manages the
 * pool's lifecycle unless the pool is already running.
 */
public final class ServiceThreads {
    /**
     * Maximum pool size. The pool is sized for snapshot transfers, which block on disk I/O. Ordinary messages do not
     * occupy pool threads.
     */
    private static final int MAX_THREADS = 200;

    /** Minimum pool size: one thread each for the API's acceptor, its selector and a worker. */
    private static final int MIN_THREADS = 3;

    /**
     * Idle timeout for pool threads. It is short so that threads are released soon after a burst; by default, Jetty
     * evicts only one idle thread per minute.
     */
    private static final int IDLE_MILLIS = 5_000;

    private ServiceThreads() {}

    /** Creates a pool of daemon threads with the given name prefix. */
    public static FallbackPool named(String name) {
        FallbackPool pool = new FallbackPool(name, MAX_THREADS, MIN_THREADS, IDLE_MILLIS);
        pool.setReservedThreads(0);
        return pool;
    }
}
