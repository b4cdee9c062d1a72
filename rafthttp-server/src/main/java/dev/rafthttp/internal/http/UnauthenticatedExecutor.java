package dev.rafthttp.internal.http;

import dev.rafthttp.internal.util.LimitedExecutor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs the work of connections whose client is not known yet, on a fixed number of a pool's threads. However many such
 * connections there are, the rest of the pool and a share of the CPU remain for the members. See docs/adr/0017.
 *
 * <p>A member's new connection is unauthenticated too, and must get through a flood. Tasks are therefore queued by the
 * client's address and the connection's {@link Stage}, and the queues are served in round-robin order.
 *
 * <p>Thread-safe. State is guarded by this object's monitor, which is never held while running a task.
 */
public final class UnauthenticatedExecutor {
    /** The number of threads for handshakes and requests. With two, one slow task does not stall all others. */
    static final int THREADS = 2;

    /** The number of accepted sockets that may wait to be opened. The connection limits do not count them yet. */
    private static final int MAX_OPENING = 32;

    /** The executor whose limit the current thread counts against. */
    private static final ThreadLocal<@Nullable UnauthenticatedExecutor> CURRENT = new ThreadLocal<>();

    private final Executor pool;
    private final Executor lifecycle;
    private final Semaphore opening = new Semaphore(MAX_OPENING);

    /** The non-empty queues, starting with the one to serve next. */
    private final Map<QueueKey, Deque<Task>> queues = new LinkedHashMap<>();

    private int threads;

    /** How much work a connection has caused. */
    enum Stage {
        /**
         * Nothing has been read yet. The newest connection is served first. Hundreds of handshakes take longer than a
         * dial may, so in arrival order, a member that shares their address would time out on every attempt.
         */
        NEW,
        /** The connection has had a turn. Its TLS handshake does not wait behind the new connections again. */
        STARTED,
        /** The connection used up its previous turn. It does not delay new connections from its address. */
        BUSY
    }

    private record QueueKey(Stage stage, String address) {}

    private record Task(Object connection, Runnable action) {}

    /** @param pool must accept all tasks while a connector is running */
    public UnauthenticatedExecutor(Executor pool) {
        this.pool = pool;
        this.lifecycle = new LimitedExecutor(pool, 1);
    }

    /**
     * Stops counting the current thread against the limit, so that the rest of its task may block. The caller must
     * limit such tasks by other means. Does nothing on other threads.
     */
    public static void releaseCurrentThread() {
        UnauthenticatedExecutor current = CURRENT.get();
        if (current != null) {
            CURRENT.set(null);
            current.startNext();
        }
    }

    void execute(Object connection, String address, Stage stage, Runnable action) {
        synchronized (this) {
            queues.computeIfAbsent(new QueueKey(stage, address), any -> new ArrayDeque<>())
                    .add(new Task(connection, action));
            if (threads == THREADS) {
                return;
            }
            threads++;
        }
        startNext();
    }

    /** Submits each task separately. A worker that drained the queues could keep the last thread of a small pool. */
    private void startNext() {
        Task task = dequeue();
        if (task != null) {
            pool.execute(() -> run(task));
        }
    }

    private void run(Task task) {
        CURRENT.set(this);
        try {
            task.action.run();
        } finally {
            releaseCurrentThread();
        }
    }

    private synchronized @Nullable Task dequeue() {
        if (queues.isEmpty()) {
            threads--;
            return null;
        }
        QueueKey key = queues.keySet().iterator().next();
        Deque<Task> queue = Objects.requireNonNull(queues.remove(key));
        Task task = key.stage == Stage.NEW ? queue.removeLast() : queue.removeFirst();
        if (!queue.isEmpty()) {
            queues.put(key, queue);
        }
        return task;
    }

    /** Returns the one additional thread that opens and closes connections, which is cheap and does not block. */
    Executor lifecycle() {
        return lifecycle;
    }

    /** Blocks an acceptor while the {@link #lifecycle} thread is behind. */
    void awaitCapacity() throws InterruptedException {
        opening.acquire();
        lifecycle.execute(opening::release);
    }

    /**
     * Moves a closed connection's tasks, which only have to release its buffers, to the {@link #lifecycle} thread. The
     * connection limits therefore also bound the queues.
     */
    void onClosed(Object connection, String address) {
        for (Stage stage : Stage.values()) {
            removeAll(new QueueKey(stage, address), connection).forEach(task -> lifecycle.execute(task.action));
        }
    }

    private synchronized List<Task> removeAll(QueueKey key, Object connection) {
        Deque<Task> queue = queues.get(key);
        if (queue == null) {
            return List.of();
        }
        List<Task> removed = queue.stream()
                .filter(task -> task.connection.equals(connection))
                .toList();
        removed.forEach(queue::remove);
        if (queue.isEmpty()) {
            queues.remove(key);
        }
        return removed;
    }
}
