package dev.rafthttp.relay.forwarding;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.util.Optional;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * The classification of a frontend request. {@link PeerPaths} computes it once, from the same bytes that are forwarded.
 *
 * @param target the path and query to send to the next hop
 * @param rejection present if and only if the kind is {@link Kind#REJECTED}
 */
public record Route(Kind kind, String target, Optional<Rejection> rejection) {
    /** How a request is handled. */
    public enum Kind {
        /** A stream request, handled by the relay's transport. */
        STREAM,
        /** A posted message, which the relay validates and posts to the next hop. */
        MESSAGE,
        /** A posted message followed by snapshot data. */
        SNAPSHOT,
        /** A resumable upload request from another relay, handled by the relay's transport. */
        UPLOAD,
        /** Any other request between members. It has at most a small body and does not identify its sender. */
        PEER_API,
        /** A request allowed by {@code --forward-paths}. */
        EXTRA,
        REJECTED;

        /** Returns whether the request names its sender and is handled by the relay's transport. */
        public boolean isRaftTraffic() {
            return switch (this) {
                case STREAM, MESSAGE, SNAPSHOT, UPLOAD -> true;
                case PEER_API, EXTRA, REJECTED -> false;
            };
        }
    }

    static Route rejected(RejectionReason reason, String detail) {
        return rejected(Rejection.of(reason, detail));
    }

    static Route rejected(Rejection rejection) {
        return new Route(Kind.REJECTED, "", Optional.of(rejection));
    }

    /**
     * Logs and sends the relay's own rejection of a request.
     *
     * @param member the member to which the request was addressed
     */
    public static void reject(
            Rejection rejection,
            Request request,
            Response response,
            Callback callback,
            MemberId member,
            RateLimitedLogger log) {
        log.warn(
                "rejected a request from {} to member {}: {} ({})",
                Request.getRemoteAddr(request),
                member,
                rejection.body().strip(),
                rejection.detail());
        response.setStatus(rejection.status());
        rejection.headers().forEach(response.getHeaders()::put);
        Content.Sink.write(response, true, rejection.body(), Rejections.lingering(request, response, callback));
    }
}
