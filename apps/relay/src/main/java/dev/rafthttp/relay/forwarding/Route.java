package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.protocol.Refusal;
import java.util.Optional;

/**
 * What a request to a frontend is. {@link PeerPaths} decides that once, from the same bytes that are forwarded.
 *
 * @param target the path and query that the next hop gets
 * @param rejection present exactly if the kind is {@link Kind#REFUSED}
 */
public record Route(Kind kind, String target, Optional<Rejection> rejection) {
    /** How a request is handled. */
    public enum Kind {
        /** Served by the relay itself. */
        STREAM,
        /** A posted message. Served by the relay itself, which posts it again. */
        MESSAGE,
        /** The same, with snapshot data behind the message. */
        SNAPSHOT,
        /** A request of a resumable upload from another relay. Served by the relay itself. */
        UPLOAD,
        /** What else members ask each other, with a small body or none. It names no sender. */
        PEER_API,
        /** Forwarded because an option says so. */
        EXTRA,
        REFUSED
    }

    /**
     * The relay's own response to a request that it does not forward.
     *
     * @param why for the log
     * @param allow the method that the path takes, if the method is what is wrong
     */
    public record Rejection(Refusal refusal, String why, Optional<String> allow) {}

    static Route refused(Refusal refusal, String why) {
        return new Route(Kind.REFUSED, "", Optional.of(new Rejection(refusal, why, Optional.empty())));
    }
}
