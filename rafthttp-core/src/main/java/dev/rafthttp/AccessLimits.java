package dev.rafthttp;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What anybody who reaches a member's peer port may take of it at the same time. The constructor checks it as a whole.
 *
 * <p>Members and unauthenticated clients have separate limits, docs/adr/0007. A connection is an unauthenticated client's until a peer has sent a request
 * on it.
 *
 * @param connections of all members and unauthenticated clients together: 16 or more. Unauthenticated clients may have a quarter, and those of one
 *     address half of that
 * @param connectionsPerMember of one member, and so its streams and posts under way: 8 or more
 * @param headerTimeout in which the headers of a request must arrive, from its first byte on; for the first request, from the
 *     start of the connection, including a TLS handshake
 * @param bodyBytesPerSecond how fast a posted body must arrive, on average, after {@link #BODY_GRACE_PERIOD}; 0 for no minimum.
 *     Streams have no minimum
 * @param requestsPerSecond on average: from one address, of the requests that no member would send; and on one connection, of
 *     the GET requests. 1,000 may come in a row, and further ones have to wait. 0 for no limit. The posts of members have no limit
 */
public record AccessLimits(
        int connections,
        int connectionsPerMember,
        Duration headerTimeout,
        int bodyBytesPerSecond,
        int requestsPerSecond) {
    /** How long a body may be slower. A connection that loses packets recovers within this time. */
    public static final Duration BODY_GRACE_PERIOD = Duration.ofSeconds(10);

    /** Two streams, etcd's four posts, a snapshot and a probe are eight for each member, and there are few dozens. */
    private static final int DEFAULT_CONNECTIONS = 4096;

    /** At most 64 posts are in flight, and there are streams, a snapshot and a probe. */
    private static final int DEFAULT_PER_MEMBER = 80;

    private static final Duration DEFAULT_HEADER_TIMEOUT = Duration.ofSeconds(10);

    private static final int DEFAULT_BODY_RATE = 1 << 10;

    /** Ten times as many as the dials of a member that is refused. */
    private static final int DEFAULT_REQUEST_RATE = 100;

    /** Of {@link #connections}. */
    public static final int MIN_CONNECTIONS = 16;

    /** Of {@link #connectionsPerMember}. */
    public static final int MIN_CONNECTIONS_PER_MEMBER = 8;

    /** The defaults in this JVM: 4,096 connections, but at most half of the files that the process may open; 80; 10 s; 1 KiB; 100. */
    public static final AccessLimits DEFAULT = of(mostFiles());

    /** @throws IllegalArgumentException if anything is out of its range; its message names every error */
    public AccessLimits {
        List<String> errors = new ArrayList<>();
        if (connections < MIN_CONNECTIONS) {
            errors.add("connections " + connections + ": expected at least " + MIN_CONNECTIONS);
        }
        if (connectionsPerMember < MIN_CONNECTIONS_PER_MEMBER) {
            errors.add("connections per member " + connectionsPerMember + ": expected at least "
                    + MIN_CONNECTIONS_PER_MEMBER);
        }
        if (headerTimeout.isNegative() || headerTimeout.isZero()) {
            errors.add("header timeout " + headerTimeout + ": expected more than 0");
        }
        if (bodyBytesPerSecond < 0) {
            errors.add("body bytes per second " + bodyBytesPerSecond + ": expected at least 0");
        }
        if (requestsPerSecond < 0) {
            errors.add("requests per second " + requestsPerSecond + ": expected at least 0");
        }
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
    }

    /** The defaults of a process that may open so many files, connections among them. */
    static AccessLimits of(long files) {
        return new AccessLimits(
                (int) Math.max(MIN_CONNECTIONS, Math.min(DEFAULT_CONNECTIONS, files / 2)),
                DEFAULT_PER_MEMBER,
                DEFAULT_HEADER_TIMEOUT,
                DEFAULT_BODY_RATE,
                DEFAULT_REQUEST_RATE);
    }

    /** A runtime image may lack the module that knows the limit. */
    private static long mostFiles() {
        if (ModuleLayer.boot().findModule("jdk.management").isEmpty()) {
            return Long.MAX_VALUE;
        }
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    /** A copy with another {@link #connections}. */
    public AccessLimits withConnections(int value) {
        return new AccessLimits(value, connectionsPerMember, headerTimeout, bodyBytesPerSecond, requestsPerSecond);
    }

    /** A copy with another {@link #connectionsPerMember}. */
    public AccessLimits withConnectionsPerMember(int value) {
        return new AccessLimits(connections, value, headerTimeout, bodyBytesPerSecond, requestsPerSecond);
    }

    /** A copy with another {@link #headerTimeout}. */
    public AccessLimits withHeaderTimeout(Duration value) {
        return new AccessLimits(connections, connectionsPerMember, value, bodyBytesPerSecond, requestsPerSecond);
    }

    /** A copy with another {@link #bodyBytesPerSecond}. */
    public AccessLimits withBodyBytesPerSecond(int value) {
        return new AccessLimits(connections, connectionsPerMember, headerTimeout, value, requestsPerSecond);
    }

    /** A copy with another {@link #requestsPerSecond}. */
    public AccessLimits withRequestsPerSecond(int value) {
        return new AccessLimits(connections, connectionsPerMember, headerTimeout, bodyBytesPerSecond, value);
    }

    /** How many connections unauthenticated clients may have. */
    public int unauthenticatedConnections() {
        return connections / 4;
    }

    /** How many connections unauthenticated clients may have from one address. */
    public int unauthenticatedConnectionsPerAddress() {
        return unauthenticatedConnections() / 2;
    }
}
