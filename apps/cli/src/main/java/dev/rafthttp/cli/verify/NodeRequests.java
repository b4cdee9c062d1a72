package dev.rafthttp.cli.verify;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Tracks the node's API requests across sidecar restarts, and injects failures into them. Thread-safe. */
final class NodeRequests extends Awaited {
    /** A frame whose message is truncated in its first field. */
    private static final byte[] INVALID_FRAME = {0, 0, 0, 0, 0, 0, 0, 2, 8, (byte) 0x80};

    private final AtomicBoolean invalidFramePending = new AtomicBoolean();
    private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
    private final Map<Kind, Set<EndPoint>> open = new EnumMap<>(Kind.class);
    private boolean requestedStatusFirst;
    private boolean inlinesSnapshotData;
    private int failingPeerUpdates;
    private long lastNanos = System.nanoTime();

    /** The API requests that are tracked. */
    enum Kind {
        STATUS("GET /v1/status"),
        SEND("POST /v1/messages"),
        READ("GET /v1/messages"),
        READ_SNAPSHOTS("GET /v1/messages/snapshots"),
        SNAPSHOT_DATA("a request for /v1/snapshots/ID"),
        EVENTS("GET /v1/events"),
        PEERS("PUT /v1/peers");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        static Optional<Kind> of(String method, String path) {
            if (path.startsWith("/v1/snapshots/")) {
                return Optional.of(SNAPSHOT_DATA);
            }
            String request = method + " " + (path.startsWith("/v1/peers") ? "/v1/peers" : path);
            for (Kind kind : values()) {
                if (kind.text.equals(request)) {
                    return Optional.of(kind);
                }
            }
            return Optional.empty();
        }

        @Override
        public String toString() {
            return text;
        }
    }

    NodeRequests() {
        for (Kind kind : Kind.values()) {
            counts.put(kind, 0);
            open.put(kind, ConcurrentHashMap.newKeySet());
        }
    }

    /** Wraps the API handler to record requests and inject failures. */
    Handler intercept(Handler api) {
        return new Handler.Wrapper(api) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                Kind kind = Kind.of(request.getMethod(), Request.getPathInContext(request))
                        .orElse(null);
                if (kind == null) {
                    return super.handle(request, response, callback);
                }
                boolean fails = kind == Kind.PEERS && nextPeerUpdateFails();
                onRequest(kind, request);
                if (fails) {
                    Response.writeError(request, response, callback, HttpStatus.INTERNAL_SERVER_ERROR_500);
                    return true;
                }
                boolean isCorrupted = kind == Kind.READ && invalidFramePending.get();
                return super.handle(request, isCorrupted ? withInvalidFrame(request, response) : response, callback);
            }
        };
    }

    /**
     * Inserts an invalid frame at the start of the response, because that is the only position known to be a frame
     * boundary.
     */
    private Response withInvalidFrame(Request request, Response response) {
        return new Response.Wrapper(request, response) {
            @Override
            public void write(boolean last, ByteBuffer content, Callback callback) {
                if ("application/octet-stream".equals(getHeaders().get(HttpHeader.CONTENT_TYPE))
                        && invalidFramePending.getAndSet(false)) {
                    Callback rest = Callback.from(() -> super.write(last, content, callback), callback::failed);
                    super.write(false, ByteBuffer.wrap(INVALID_FRAME), rest);
                } else {
                    super.write(last, content, callback);
                }
            }
        };
    }

    /** Forces the node to reconnect and sends it an invalid frame. Returns false on timeout. */
    boolean deliverInvalidFrame(Duration timeout) throws InterruptedException {
        invalidFramePending.set(true);
        boolean delivered = abortAndAwaitRetry(Kind.READ, timeout) && await(timeout, () -> !invalidFramePending.get());
        invalidFramePending.set(false);
        return delivered;
    }

    /** Fails the next {@code count} peer updates with status 500. */
    synchronized void failPeerUpdates(int count) {
        failingPeerUpdates = count;
    }

    private synchronized boolean nextPeerUpdateFails() {
        return failingPeerUpdates-- > 0;
    }

    /** Returns true if the node's latest read request specified {@code snapshot-data=inline}. */
    synchronized boolean inlinesSnapshotData() {
        return inlinesSnapshotData;
    }

    private void onRequest(Kind kind, Request request) {
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        synchronized (this) {
            requestedStatusFirst |= kind == Kind.STATUS && count(Kind.SEND) == 0;
            if (kind == Kind.READ) {
                HttpURI uri = request.getHttpURI();
                inlinesSnapshotData = uri != null && "snapshot-data=inline".equals(uri.getQuery());
            }
            counts.merge(kind, 1, Integer::sum);
            connections(kind).add(connection);
            lastNanos = System.nanoTime();
            notifyAll();
        }
        Request.addCompletionListener(request, failure -> {
            connections(kind).remove(connection);
            changed();
        });
    }

    private Set<EndPoint> connections(Kind kind) {
        return open.getOrDefault(kind, Set.of());
    }

    /** Returns the total number of requests of the given kind. */
    synchronized int count(Kind kind) {
        return counts.getOrDefault(kind, 0);
    }

    /** Returns true if the node has made any request. */
    synchronized boolean hasRequests() {
        return counts.values().stream().anyMatch(count -> count > 0);
    }

    /** Returns true if the node requested the status before sending its first message. */
    synchronized boolean requestedStatusFirst() {
        return requestedStatusFirst;
    }

    /** Returns the {@link System#nanoTime} at which the latest request started. */
    synchronized long lastNanos() {
        return lastNanos;
    }

    /** Returns true if a request of the given kind is in flight. */
    boolean isOpen(Kind kind) {
        return !connections(kind).isEmpty();
    }

    /** Returns true if any request is in flight. */
    boolean isOpen() {
        return open.values().stream().anyMatch(connections -> !connections.isEmpty());
    }

    /**
     * Aborts the in-flight requests of the given kind and waits for the node to retry. Returns false if no such request
     * was in flight or if the wait times out.
     */
    boolean abortAndAwaitRetry(Kind kind, Duration timeout) throws InterruptedException {
        if (!isOpen(kind)) {
            return false;
        }
        int before = count(kind);
        abort(kind);
        return await(timeout, () -> count(kind) > before);
    }

    private void abort(Kind kind) {
        connections(kind).forEach(EndPoint::close);
    }

    /** Closes the connections of all in-flight requests. */
    void abortAll() {
        for (Kind kind : Kind.values()) {
            abort(kind);
        }
    }
}
