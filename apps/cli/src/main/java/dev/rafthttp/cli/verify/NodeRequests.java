package dev.rafthttp.cli.verify;

import dev.rafthttp.sidecar.peers.PeersApi;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** The requests that the node makes to its sidecar, over all runs of the sidecar. Can break their connections. Any thread. */
final class NodeRequests extends Awaited {
    private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
    private final Map<Kind, Set<EndPoint>> open = new EnumMap<>(Kind.class);
    private boolean isKnownBeforeSending;
    private long lastNanos = System.nanoTime();

    /** What a node asks for. */
    enum Kind {
        STATUS("GET /v1/status"),
        SEND("POST /v1/messages"),
        READ("GET /v1/messages"),
        EVENTS("GET /v1/events"),
        PEERS("PUT /v1/peers");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        static Optional<Kind> of(String method, String path) {
            String request = method + " " + (path.startsWith(PeersApi.PATH) ? PeersApi.PATH : path);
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

    /** A handler that notes each request, and passes it on. */
    Handler before(Handler api) {
        return new Handler.Wrapper(api) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                Kind.of(request.getMethod(), Request.getPathInContext(request)).ifPresent(kind -> begun(kind, request));
                return super.handle(request, response, callback);
            }
        };
    }

    private void begun(Kind kind, Request request) {
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        synchronized (this) {
            isKnownBeforeSending |= kind == Kind.STATUS && count(Kind.SEND) == 0;
            counts.merge(kind, 1, Integer::sum);
            of(kind).add(connection);
            lastNanos = System.nanoTime();
            notifyAll();
        }
        Request.addCompletionListener(request, failure -> {
            of(kind).remove(connection);
            changed();
        });
    }

    private Set<EndPoint> of(Kind kind) {
        return open.getOrDefault(kind, Set.of());
    }

    /** How many requests of a kind there were. */
    synchronized int count(Kind kind) {
        return counts.getOrDefault(kind, 0);
    }

    /** Whether the node has made any request. */
    synchronized boolean hasBegun() {
        return counts.values().stream().anyMatch(count -> count > 0);
    }

    /** Whether the node asked for the status before its first message. */
    synchronized boolean isKnownBeforeSending() {
        return isKnownBeforeSending;
    }

    /** When the last request began. */
    synchronized long lastNanos() {
        return lastNanos;
    }

    /** Whether a request of a kind is under way. */
    boolean isOpen(Kind kind) {
        return !of(kind).isEmpty();
    }

    /** Whether any request is under way. */
    boolean isOpen() {
        return open.values().stream().anyMatch(connections -> !connections.isEmpty());
    }

    /** Closes the connections of the requests of a kind that are under way. */
    void cut(Kind kind) {
        of(kind).forEach(EndPoint::close);
    }

    /** Closes the connections of all requests that are under way. */
    void cut() {
        for (Kind kind : Kind.values()) {
            cut(kind);
        }
    }
}
