package dev.rafthttp.admin.events;

import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.PagedResponse;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves {@code GET /v1/events} as server-sent events, resuming after {@code Last-Event-ID} if present. Supports
 * concurrent readers.
 */
public final class EventsApi {
    public static final String PATH = "/v1/events";
    private static final String CONTENT_TYPE = "text/event-stream";
    private static final String LAST_EVENT_ID = "Last-Event-ID";

    private final EventLog log;
    private final Set<PagedResponse> readers = ConcurrentHashMap.newKeySet();

    public EventsApi(EventLog log) {
        this.log = log;
        log.listener(() -> readers.forEach(PagedResponse::signal));
    }

    public void handle(Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            return;
        }
        EventPages pages;
        try {
            pages = log.pages(request.getHeaders().get(LAST_EVENT_ID));
        } catch (IllegalArgumentException e) {
            Json.error(response, callback, HttpStatus.BAD_REQUEST_400, e.getMessage());
            return;
        }
        if (!Json.startStream(request, response, callback, CONTENT_TYPE)) {
            return;
        }
        PagedResponse reader = new PagedResponse(
                request, response, callback, pages, request.getComponents().getExecutor(), readers::remove);
        readers.add(reader);
        reader.open();
    }

    /** Completes all open responses. */
    public void close() {
        readers.forEach(PagedResponse::end);
    }
}
