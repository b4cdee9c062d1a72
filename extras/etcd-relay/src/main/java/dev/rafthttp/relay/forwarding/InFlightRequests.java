package dev.rafthttp.relay.forwarding;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.eclipse.jetty.client.Request;

/**
 * Limits the number of in-flight forwarded requests by aborting the oldest one when the limit is exceeded. Forwarded
 * requests are not rate-limited, do not identify their sender, and continue after their client disconnects. Rejecting
 * the newest request instead would therefore let any client block lease renewals. Thread-safe.
 */
final class InFlightRequests {
    private final long limit;

    /** The in-flight requests, oldest first. */
    @GuardedBy("this") private final Set<Request> requests = new LinkedHashSet<>();

    InFlightRequests(long limit) {
        this.limit = limit;
    }

    void add(Request request) {
        Request oldest;
        synchronized (this) {
            requests.add(request);
            if (requests.size() <= limit) {
                return;
            }
            oldest = requests.iterator().next();
            requests.remove(oldest);
        }
        var ignored = oldest.abort(
                new RejectedExecutionException("too many forwarded requests in flight (limit " + limit + ")"));
    }

    synchronized void remove(Request request) {
        requests.remove(request);
    }

    synchronized List<Request> all() {
        return List.copyOf(requests);
    }
}
