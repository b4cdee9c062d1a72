package dev.rafthttp.relay.forwarding;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.util.Optional;
import org.eclipse.jetty.http.HttpHeader;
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

    /**
     * The relay's response to a rejected request.
     *
     * @param reason the cause to log
     * @param allow the value of the {@code Allow} header, if the method was rejected
     */
    public record Rejection(RejectionReason kind, String reason, Optional<String> allow) {
        /**
         * Logs the rejection, and responds in the format of Go's {@code http.Error}, as etcd does.
         *
         * @param member the member to which the request was addressed
         */
        public void send(
                Request request, Response response, Callback callback, MemberId member, RateLimitedLogger log) {
            log.warn(
                    "rejected a request from {} to member {}: {} ({})",
                    Request.getRemoteAddr(request),
                    member,
                    kind.text(),
                    reason);
            response.setStatus(kind.status());
            allow.ifPresent(method -> response.getHeaders().put(HttpHeader.ALLOW, method));
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain;charset=utf-8");
            response.getHeaders().put("X-Content-Type-Options", "nosniff");
            Content.Sink.write(response, true, kind.text() + "\n", Rejections.lingering(request, response, callback));
        }
    }

    static Route rejected(RejectionReason kind, String reason) {
        return new Route(Kind.REJECTED, "", Optional.of(new Rejection(kind, reason, Optional.empty())));
    }
}
