package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.protocol.Refusal;
import java.util.Optional;

/**
 * What a request to a frontend is. {@link PeerPaths} decides that once, from the same bytes that are forwarded.
 *
 * @param target the path and query that the next hop gets
 * @param refused present exactly if the kind is {@link Kind#REFUSED}
 */
public record Route(Kind kind, String target, Optional<Refused> refused) {
    /** How a request is handled. */
    public enum Kind {
        /** Served by the relay itself. */
        STREAM,
        /** Forwarded after its message has been checked. */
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

    static Route refused(Refusal refusal, String why) {
        return new Route(Kind.REFUSED, "", Optional.of(new Refused(refusal, why)));
    }

    /** Whether the request brings a Raft message. */
    boolean isPost() {
        return kind == Kind.MESSAGE || kind == Kind.SNAPSHOT;
    }
}
