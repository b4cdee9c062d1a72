package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.http.AcceptHeader;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.PagedResponse;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.SerializedExecutor;

/**
 * {@code GET /v1/tap}: shows passing messages to any number of readers. {@link TapFilter} selects the messages. The
 * lines are text, or JSON if the request accepts JSON.
 *
 * <p>Without a reader, a message costs next to nothing. With a reader, the message is put into a bounded queue, and
 * the server's threads format it. A slow reader misses messages, and is told how many.
 */
public final class Tap {
    /** The path of the tap in the API. */
    public static final String PATH = "/v1/tap";

    /** A write for each message and reader would cost more than all else that happens to the message. */
    private static final long PAUSE_MILLIS = 5;

    private static final String TEXT = "text/plain";
    private static final String UTF_8 = ";charset=utf-8";

    private final Consumer<RoutedMessage> watch;
    private final SerializedExecutor oneByOne = new SerializedExecutor();
    private final Set<TapQueue> queues = ConcurrentHashMap.newKeySet();
    private volatile boolean isTapped;

    /** Shows messages to readers only. */
    public Tap() {
        this(any -> {});
    }

    /** @param watch sees every message, before the readers. Must not block */
    public Tap(Consumer<RoutedMessage> watch) {
        this.watch = watch;
    }

    /** Shows a message of no group to the readers. */
    public void saw(Message message) {
        saw(RoutedMessage.of(message));
    }

    /** Shows a message to the readers. Any thread. Does not block. */
    public void saw(RoutedMessage message) {
        watch.accept(message);
        if (isTapped) {
            queues.forEach(queue -> queue.add(message));
        }
    }

    /**
     * Makes the pages of all readers one after the other, so that they use one core at most, and each a moment after the first message
     * that it contains.
     */
    private Executor pageMaker(Components server) {
        return task -> server.getScheduler()
                .schedule(
                        () -> server.getExecutor().execute(() -> oneByOne.execute(task)),
                        PAUSE_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    /** Handles a request. */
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
        if (!Json.begins(request, response, callback, json ? MessageJson.CONTENT_TYPE : TEXT + UTF_8)) {
            return;
        }
        TapQueue queue = new TapQueue(filter, json ? TapLine.JSON : TapLine.TEXT);
        PagedResponse paged = new PagedResponse(
                request, response, callback, queue, pageMaker(request.getComponents()), over -> remove(queue));
        queue.reader(paged);
        add(queue);
        paged.open();
    }

    private synchronized void add(TapQueue queue) {
        queues.add(queue);
        isTapped = true;
    }

    private synchronized void remove(TapQueue queue) {
        queues.remove(queue);
        isTapped = !queues.isEmpty();
    }

    /** Ends all responses. */
    public void close() {
        queues.forEach(TapQueue::end);
    }
}
