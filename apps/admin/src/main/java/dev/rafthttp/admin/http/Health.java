package dev.rafthttp.admin.http;

import dev.rafthttp.internal.util.SystemScheduler;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * {@code GET /healthz}: fails while a thread of the transport is stuck, so that a supervisor restarts the process. Each second
 * every such thread gets a task. Ticks are counted instead of time, so that a pause of the whole process blames no thread. Any
 * thread.
 */
public final class Health implements AutoCloseable {
    /** The path in the API. */
    public static final String PATH = "/healthz";

    /** Several election timeouts. The other members have given this one up by then. */
    static final int STUCK_TICKS = 5;

    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Supplier<Map<String, Executor>> threads;
    private final SystemScheduler timer = new SystemScheduler("health");

    /** How many tasks each thread has been given since it last ran one. */
    private final Map<String, Integer> pending = new ConcurrentHashMap<>();

    /** @param threads by a description; asked at each tick, and must not block */
    public Health(Supplier<Map<String, Executor>> threads) {
        this.threads = threads;
    }

    /** Begins to watch. */
    public void start() {
        timer.repeat(this::tick, TICK_NANOS, TICK_NANOS);
    }

    void tick() {
        Map<String, Executor> now = threads.get();
        pending.keySet().retainAll(now.keySet());
        now.forEach((name, thread) -> {
            pending.merge(name, 1, Integer::sum);
            thread.execute(() -> pending.remove(name));
        });
    }

    List<String> stuck() {
        return pending.entrySet().stream()
                .filter(each -> each.getValue() > STUCK_TICKS)
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Handles a request. */
    public void handle(Request request, Response response, Callback callback) {
        List<String> stuck = stuck();
        if (stuck.isEmpty()) {
            Json.get(request, response, callback, Json.ok());
        } else if (Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            Json.error(
                    response,
                    callback,
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "these threads have run no task for " + STUCK_TICKS + " s: " + String.join(", ", stuck));
        }
    }

    @Override
    public void close() {
        timer.close();
    }
}
