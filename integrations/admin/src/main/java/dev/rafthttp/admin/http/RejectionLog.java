package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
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
 * Counts and logs rejected requests. Logging is rate-limited per reason, so that a flood from one faulty client does
 * not hide other errors. Thread-safe.
 */
public final class RejectionLog {
    /** Logged paths are truncated to this length. */
    private static final int MAX_PATH_CHARS = 100;

    private static final String EXPECTED = "expected ";

    private static final Pattern VALUE = Pattern.compile("[0-9]+|\"[^\"]*\"");

    private final Map<Integer, LongAdder> counts = new ConcurrentHashMap<>();
    private final RateLimitedLogger warnings = new RateLimitedLogger(RejectionLog.class);

    private RejectionLog() {}

    /** Installs a rejection log. Must be called before the server starts. */
    static RejectionLog addTo(Server server) {
        RejectionLog log = new RejectionLog();
        server.setAttribute(RejectionLog.class.getName(), log);
        return log;
    }

    /** Counts and logs a rejected request. Does nothing if the server has no rejection log. */
    public static void record(Request request, int status, String error) {
        RejectionLog log = of(request);
        if (log != null) {
            log.counts.computeIfAbsent(status, ignored -> new LongAdder()).increment();
            log.warn(request, status, error);
        }
    }

    /**
     * Returns the number of requests that the server has rejected since startup, by status code. Status codes with no
     * rejections are omitted.
     */
    SortedMap<Integer, Long> counts() {
        SortedMap<Integer, Long> sums = new TreeMap<>();
        counts.forEach((status, count) -> sums.put(status, count.sum()));
        return sums;
    }

    private static @Nullable RejectionLog of(Request request) {
        return (RejectionLog)
                request.getConnectionMetaData().getConnector().getServer().getAttribute(RejectionLog.class.getName());
    }

    /** Returns the rate-limiting key for an error, which is the error message with request-specific values removed. */
    private static String reason(String error) {
        int expected = error.indexOf(EXPECTED);
        return VALUE.matcher(expected < 0 ? error : error.substring(expected)).replaceAll("");
    }

    private void warn(Request request, int status, String error) {
        String path = Request.getPathInContext(request);
        // An application's logger may write control characters as they are.
        warnings.forReason(status + " " + reason(error))
                .warn(
                        "{} {} rejected with status {}: {}",
                        LogText.shortened(request.getMethod(), MAX_PATH_CHARS),
                        LogText.shortened(path, MAX_PATH_CHARS),
                        status,
                        Terminal.escaped(error));
    }
}
