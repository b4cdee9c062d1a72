package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.protocol.RejectionReason;
import java.util.Optional;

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
        REJECTED
    }

    /**
     * The relay's response to a rejected request.
     *
     * @param reason the cause to log
     * @param allow the value of the {@code Allow} header, if the method was rejected
     */
    public record Rejection(RejectionReason refusal, String reason, Optional<String> allow) {}

    static Route rejected(RejectionReason refusal, String reason) {
        return new Route(Kind.REJECTED, "", Optional.of(new Rejection(refusal, reason, Optional.empty())));
    }
}
