package dev.rafthttp.admin.http;

import dev.rafthttp.internal.util.RateLimitedLogger;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.jspecify.annotations.Nullable;

/**
 * Counts and logs the requests that a server refuses. There is a limit of lines per reason, because a faulty program
 * may send thousands of wrong requests, and these must not hide other errors. Any thread.
 */
public final class RejectionLog {
    /** The most characters of a path that are logged. */
    private static final int SHOWN_CHARS = 100;

    /** More than the API has. All further reasons, which must contain text of a client, share one limit. */
    private static final int MAX_REASONS = 64;

    private static final String EXPECTED = "expected ";

    private static final Pattern VALUE = Pattern.compile("[0-9]+|\"[^\"]*\"");

    private final Map<String, RateLimitedLogger> limiters = new ConcurrentHashMap<>();
    private final Map<Integer, LongAdder> counts = new ConcurrentHashMap<>();
    private final RateLimitedLogger others = new RateLimitedLogger(RejectionLog.class);

    private RejectionLog() {}

    /** Gives a server such a log. To be called before the server starts. */
    static void addTo(Server server) {
        server.setAttribute(RejectionLog.class.getName(), new RejectionLog());
    }

    /** Counts and logs a refused request, if its server has such a log. */
    public static void refused(Request request, int status, String error) {
        RejectionLog log = of(request);
        if (log != null) {
            log.counts.computeIfAbsent(status, ignored -> new LongAdder()).increment();
            log.warn(request, status, error);
        }
    }

    /**
     * How many requests the server of a request has refused since its start, by status. Only statuses that occurred are
     * listed.
     */
    public static SortedMap<Integer, Long> counts(Request request) {
        SortedMap<Integer, Long> sums = new TreeMap<>();
        RejectionLog log = of(request);
        if (log != null) {
            log.counts.forEach((status, count) -> sums.put(status, count.sum()));
        }
        return sums;
    }

    private static @Nullable RejectionLog of(Request request) {
        return (RejectionLog)
                request.getConnectionMetaData().getConnector().getServer().getAttribute(RejectionLog.class.getName());
    }

    /** The part of an error that does not depend on the request's values: what was expected. */
    private static String reason(String error) {
        int expected = error.indexOf(EXPECTED);
        return VALUE.matcher(expected < 0 ? error : error.substring(expected)).replaceAll("");
    }

    private RateLimitedLogger limiter(String reason) {
        RateLimitedLogger known = limiters.get(reason);
        if (known != null) {
            return known;
        }
        return limiters.size() >= MAX_REASONS
                ? others
                : limiters.computeIfAbsent(reason, ignored -> new RateLimitedLogger(RejectionLog.class));
    }

    private void warn(Request request, int status, String error) {
        String path = Request.getPathInContext(request);
        String shown = path.length() > SHOWN_CHARS ? path.substring(0, SHOWN_CHARS) + "…" : path;
        limiter(status + " " + reason(error))
                .warn("{} {} is refused with {}: {}", request.getMethod(), shown, status, error);
    }
}
