package dev.rafthttp.internal.server;

import dev.rafthttp.Dialect;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.http.HttpServletRequest;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The stream that a request's method and path name.
 *
 * @param from the sender's ID, which comes from the path or a header depending on the dialect
 * @param isBatch whether the request is one of a series of posts that carry the stream
 */
record StreamPath(
        StreamType type, Dialect dialect, @Nullable String from, boolean isBatch) {
    /** WIRE: as in etcd, the last path segment is the sender's ID, and the prefix identifies the stream type. */
    private static final Pattern PULL_PATH =
            Pattern.compile("(" + Protocol.PULL_MSGAPP_PATH + "|" + Protocol.PULL_MESSAGE_PATH + ")/([^/]*)");

    /** Returns the method that a request must have. A GET is allowed on any path, and rejected when it is parsed. */
    static String allowedMethod(HttpServletRequest request) {
        boolean isPull = request.getMethod().equals("GET")
                || PULL_PATH.matcher(request.getRequestURI()).matches();
        return isPull ? "GET" : "POST";
    }

    static StreamPath parse(HttpServletRequest request) throws RejectedException {
        String path = request.getRequestURI();
        return request.getMethod().equals("POST") ? push(path, request) : pull(path);
    }

    private static StreamPath push(String path, HttpServletRequest request) throws RejectedException {
        String from = request.getHeader(Protocol.SERVER_FROM);
        for (StreamType type : StreamType.values()) {
            if (path.equals(Protocol.pushPath(type)) || path.equals(Protocol.batchPath(type))) {
                return new StreamPath(type, Dialect.PUSH, from, path.startsWith(Protocol.BATCH_PATH));
            }
        }
        throw noSuchStream();
    }

    private static StreamPath pull(String path) throws RejectedException {
        Matcher matcher = PULL_PATH.matcher(path);
        if (!matcher.matches()) {
            throw noSuchStream();
        }
        StreamType type = matcher.group(1).equals(Protocol.PULL_MSGAPP_PATH) ? StreamType.MSGAPP : StreamType.MESSAGE;
        return new StreamPath(type, Dialect.ETCD, matcher.group(2), false);
    }

    private static RejectedException noSuchStream() {
        return new RejectedException(RejectionReason.INVALID_PATH, "unknown stream path");
    }
}
