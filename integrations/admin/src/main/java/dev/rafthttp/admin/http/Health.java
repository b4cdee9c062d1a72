package dev.rafthttp.admin.http;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code GET /healthz}, which fails while a transport thread is stuck so that a supervisor restarts the process.
 * Submits a task to each monitored thread once per second. Counts ticks rather than elapsed time, so a process-wide
 * pause is not mistaken for a stuck thread. Thread-safe.
 */
public final class Health implements AutoCloseable {
    public static final String PATH = "/healthz";

    /**
     * Number of one-second ticks after which an unresponsive thread is considered stuck. By then, several election
     * timeouts have passed and the other members already consider this member dead.
     */
    static final int STUCK_TICKS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(Health.class);

    private final Supplier<Map<String, Executor>> threads;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "rafthttp-health");
        thread.setDaemon(true);
        return thread;
    });

    /** For each thread, the number of health check tasks submitted since the thread last ran one. */
    private final Map<String, Integer> pending = new ConcurrentHashMap<>();

    private volatile boolean draining;

    /** @param threads supplies the monitored threads, keyed by description; called on each tick and must not block */
    public Health(Supplier<Map<String, Executor>> threads) {
        this.threads = threads;
    }

    /** Starts the periodic checks. */
    public void start() {
        timer.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
    }

    void tick() {
        Map<String, Executor> now = threads.get();
        pending.keySet().retainAll(now.keySet());
        now.forEach((name, thread) -> {
            pending.merge(name, 1, Integer::sum);
            try {
                thread.execute(() -> pending.remove(name));
            } catch (RuntimeException e) {
                // Do not rethrow, because that would cancel the timer. The check remains pending, so the thread is
                // reported as stuck if its executor keeps rejecting tasks.
                LOG.debug("{} rejected a health check", name, e);
            }
        });
    }

    List<String> stuck() {
        return pending.entrySet().stream()
                .filter(each -> each.getValue() > STUCK_TICKS)
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Makes all subsequent readiness checks fail. */
    public void drain() {
        draining = true;
    }

    /**
     * Handles {@code GET /readyz}.
     *
     * @param notReadyReason the reason why the service is not ready, if any, other than shutdown
     */
    public void handleReady(Request request, Response response, Callback callback, Optional<String> notReadyReason) {
        Optional<String> reason = draining ? Optional.of("shutting down") : notReadyReason;
        if (reason.isEmpty()) {
            handle(request, response, callback);
        } else if (Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            Json.error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, reason.get());
        }
    }

    /** Handles {@code GET /healthz}. */
    public void handle(Request request, Response response, Callback callback) {
        List<String> stuck = stuck();
        if (stuck.isEmpty()) {
            Json.get(request, response, callback, Map.of("ok", true));
        } else if (Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            Json.error(
                    response,
                    callback,
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "health check failed: no response for more than " + STUCK_TICKS + " s from these threads: "
                            + String.join(", ", stuck));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
