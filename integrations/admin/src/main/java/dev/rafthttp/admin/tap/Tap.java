package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.http.AcceptHeader;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.PagedResponse;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.SerializedExecutor;

/**
 * Serves {@code GET /v1/tap}, which streams the messages selected by a {@link TapFilter} as lines of text or JSON.
 *
 * <p>The overhead is negligible when there are no readers. Each reader has a bounded queue, and server threads format
 * the messages. If a reader is too slow, messages are dropped and the reader is told how many it missed.
 */
public final class Tap {
    public static final String PATH = "/v1/tap";

    /**
     * How long to collect messages before writing them. Writing each message separately to every reader would cost more
     * than forwarding the message.
     */
    private static final long COALESCING_DELAY_MILLIS = 5;

    private static final String TEXT = "text/plain";
    private static final String UTF_8 = ";charset=utf-8";

    private final SerializedExecutor serializer = new SerializedExecutor();
    private final Set<TapQueue> queues = ConcurrentHashMap.newKeySet();
    private final MemoryBudget budget;
    private volatile boolean hasReaders;

    public Tap(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Publishes an ungrouped message to the readers. */
    public void observe(Message message) {
        observe(RoutedMessage.of(message));
    }

    /** Publishes a message to the readers. Thread-safe and non-blocking. */
    public void observe(RoutedMessage message) {

        if (hasReaders) {
            queues.forEach(queue -> queue.add(message));
        }
    }

    /**
     * Returns an executor that formats pages after the coalescing delay. Tasks are serialized, so all readers together
     * use at most one core.
     */
    private Executor pageExecutor(Components server) {
        return task -> server.getScheduler()
                .schedule(
                        () -> server.getExecutor().execute(() -> serializer.execute(task)),
                        COALESCING_DELAY_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    public void handle(Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            return;
        }
        TapFilter filter;
        try {
            filter = TapFilter.of(Request.extractQueryParameters(request));
        } catch (IllegalArgumentException e) {
            Json.error(response, callback, HttpStatus.BAD_REQUEST_400, e.getMessage());
            return;
        }
        Optional<String> type = AcceptHeader.negotiate(request, response, callback, TEXT, MessageJson.CONTENT_TYPE);
        if (type.isEmpty()) {
            return;
        }
        boolean json = type.get().equals(MessageJson.CONTENT_TYPE);
        if (!Json.startStream(request, response, callback, json ? MessageJson.CONTENT_TYPE : TEXT + UTF_8)) {
            return;
        }
        TapQueue queue = new TapQueue(filter, json ? TapLine.JSON : TapLine.TEXT, budget);
        PagedResponse paged = new PagedResponse(
                request, response, callback, queue, pageExecutor(request.getComponents()), completed -> remove(queue));
        queue.reader(paged);
        add(queue);
        paged.open();
    }

    private synchronized void add(TapQueue queue) {
        queues.add(queue);
        hasReaders = true;
    }

    private synchronized void remove(TapQueue queue) {
        queue.close();
        queues.remove(queue);
        hasReaders = !queues.isEmpty();
    }

    /** Completes all open responses. */
    public void close() {
        queues.forEach(TapQueue::end);
    }
}
