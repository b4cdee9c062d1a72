package dev.rafthttp.internal.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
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
 * <p>A member's new connection is unauthenticated too, and must get through both a flood and a crowd of other members.
 * Each task is one <em>turn</em> of a connection, and waits in the queue for its address and {@link Stage}. Members'
 * addresses are served first, and among equals, started handshakes. Queues of the same priority are served in
 * round-robin order.
 *
 * <p>Thread-safe. State is guarded by this object's monitor, which is never held while running a task.
 */
public final class UnauthenticatedExecutor {
    /** The number of threads for handshakes and requests. With two, one slow task does not stall all others. */
    static final int THREADS = 2;

    /**
     * The number of turns in which a connection counts as a handshake. A member needs two or three, and more if its
     * certificate chain is long or arrives in pieces.
     */
    static final int HANDSHAKE_TURNS = 8;

    /** One in this many turns ignores the priorities, so that no client with priority can lock out those without. */
    static final int ROUND_ROBIN_INTERVAL = 4;

    /** The number of accepted sockets that may wait to be opened. The connection limits do not count them yet. */
    private static final int MAX_OPENING = 32;

    private static final Comparator<QueueKey> PRIORITY = Comparator.<QueueKey, Boolean>comparing(
                    key -> key.address.isMember())
            .thenComparing(key -> key.stage == Stage.STARTED);

    /** The executor whose limit the current thread counts against. */
    private static final ThreadLocal<@Nullable UnauthenticatedExecutor> CURRENT = new ThreadLocal<>();

    private final Executor pool;
    private final Executor lifecycle;
    private final Semaphore opening = new Semaphore(MAX_OPENING);

    /** The non-empty queues, starting with the one that has waited longest. */
    @GuardedBy("this") private final Map<QueueKey, Deque<Task>> queues = new LinkedHashMap<>();

    @GuardedBy("this") private int threads;

    @GuardedBy("this") private long totalTurns;

    /** How far a connection has got. */
    private enum Stage {
        /**
         * It has had no turn. The newest connection is served first. Hundreds of handshakes take longer than a dial
         * may, so in arrival order, a member that shares their address would time out on every attempt.
         */
        NEW,
        /** Its handshake is half done, and finishes before another begins. Otherwise all of them might time out. */
        STARTED,
        /** It dribbles, or has had more turns than a handshake needs. It does not delay new connections. */
        OTHER
    }

    private record QueueKey(ClientAddress address, Stage stage) {}

    private record Task(Client client, Runnable action) {}

    /** The executor of one connection. */
    final class Client {
        private final ClientAddress address;
        private long turns;

        private Client(ClientAddress address) {
            this.address = address;
        }

        /** @param hasResponse whether the server has written anything. Until then, no work would be wasted */
        void execute(Runnable action, boolean hasResponse) {
            if (enqueue(new Task(this, action), hasResponse)) {
                startNext();
            }
        }

        /**
         * Moves the tasks of the closed connection, which only have to release its buffers, to the {@link #lifecycle}
         * thread. The connection limits therefore also bound the queues.
         */
        void onClosed() {
            removeTasksOf(this).forEach(task -> lifecycle.execute(task.action));
        }

        private Stage stage(boolean hasResponse) {
            if (turns == 0) {
                return Stage.NEW;
            }
            return hasResponse && turns < HANDSHAKE_TURNS ? Stage.STARTED : Stage.OTHER;
        }
    }

    /** @param pool must not reject tasks, even once it stops */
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

    Client newClient(ClientAddress address) {
        return new Client(address);
    }

    /** Returns whether a thread was free, in which case the caller must start it. */
    private synchronized boolean enqueue(Task task, boolean hasResponse) {
        ClientAddress address = task.client.address;
        Stage stage = task.client.stage(hasResponse);
        Deque<Task> queue = queue(address, stage);
        queue.add(task);
        if (address.isMember() && queue.size() > ClientAddress.PRIORITY_CONNECTIONS) {
            queue(address.withoutPriority(), stage).add(queue.removeFirst());
        }
        if (threads == THREADS) {
            return false;
        }
        threads++;
        return true;
    }

    @GuardedBy("this") private Deque<Task> queue(ClientAddress address, Stage stage) {
        return queues.computeIfAbsent(new QueueKey(address, stage), any -> new ArrayDeque<>());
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
        totalTurns++;
        QueueKey key = totalTurns % ROUND_ROBIN_INTERVAL == 0
                ? queues.keySet().iterator().next()
                : Collections.max(queues.keySet(), PRIORITY);
        Deque<Task> queue = Objects.requireNonNull(queues.remove(key));
        Task task = key.stage == Stage.NEW ? queue.removeLast() : queue.removeFirst();
        if (!queue.isEmpty()) {
            queues.put(key, queue);
        }
        task.client.turns++;
        return task;
    }

    private synchronized List<Task> removeTasksOf(Client client) {
        List<Task> removed = new ArrayList<>();
        for (ClientAddress address : List.of(client.address, client.address.withoutPriority())) {
            for (Stage stage : Stage.values()) {
                queues.computeIfPresent(new QueueKey(address, stage), (key, queue) -> {
                    queue.stream().filter(task -> task.client == client).forEach(removed::add);
                    queue.removeAll(removed);
                    return queue.isEmpty() ? null : queue;
                });
            }
        }
        return removed;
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
}
