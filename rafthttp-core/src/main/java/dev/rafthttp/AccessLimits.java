package dev.rafthttp;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the connections and requests that clients may make to a member's peer port.
 *
 * <p>Members and unauthenticated clients have separate limits. A connection is considered unauthenticated until a peer
 * has sent a request on it.
 *
 * @param connections the maximum total number of connections, at least 16. Unauthenticated clients may use a quarter of
 *     the total, and those from a single address may use an eighth
 * @param connectionsPerMember the maximum number of connections per member, at least 8. This also limits the member's
 *     concurrent streams and posts
 * @param headerTimeout the time limit for receiving a request's headers, measured from the request's first byte. For
 *     the first request on a connection, it is measured from the start of the connection and includes the TLS handshake
 * @param bodyBytesPerSecond the minimum average data rate of a posted body after {@link #BODY_GRACE_PERIOD}, or 0 for
 *     no minimum. Streams are exempt
 */
public record AccessLimits(int connections, int connectionsPerMember, Duration headerTimeout, int bodyBytesPerSecond) {
    /**
     * The grace period before the minimum body rate is enforced. It gives a connection time to recover from packet
     * loss.
     */
    public static final Duration BODY_GRACE_PERIOD = Duration.ofSeconds(10);

    /**
     * The default total connection limit, unless the file descriptor limit requires a lower one. It is enough for a few
     * dozen members with eight connections each: two streams, four posts, a snapshot and a probe.
     */
    private static final int DEFAULT_CONNECTIONS = 4096;

    /** The default connection limit per member. It allows 64 posts in flight, plus streams, a snapshot and a probe. */
    private static final int DEFAULT_PER_MEMBER = 80;

    private static final Duration DEFAULT_HEADER_TIMEOUT = Duration.ofSeconds(10);

    private static final int DEFAULT_BODY_RATE = 1 << 10;

    /** The lowest valid value of {@link #connections}. */
    public static final int MIN_CONNECTIONS = 16;

    /** The lowest valid value of {@link #connectionsPerMember}. */
    public static final int MIN_CONNECTIONS_PER_MEMBER = 8;

    /**
     * The default limits: 4,096 connections or half the process's open-file limit, whichever is lower; 80 connections
     * per member; a 10 s header timeout; and a minimum body rate of 1 KiB/s.
     */
    public static final AccessLimits DEFAULT = of(openFileLimit());

    /**
     * Validates the limits.
     *
     * @throws IllegalArgumentException if any value is out of range. The message lists all invalid values
     */
    public AccessLimits {
        List<String> errors = new ArrayList<>();
        if (connections < MIN_CONNECTIONS) {
            errors.add("connections must be at least " + MIN_CONNECTIONS + ", but is " + connections);
        }
        if (connectionsPerMember < MIN_CONNECTIONS_PER_MEMBER) {
            errors.add("connections per member must be at least " + MIN_CONNECTIONS_PER_MEMBER + ", but is "
                    + connectionsPerMember);
        }
        if (headerTimeout.isNegative() || headerTimeout.isZero()) {
            errors.add("header timeout must be positive, but is " + headerTimeout);
        }
        if (bodyBytesPerSecond < 0) {
            errors.add("body bytes per second must not be negative, but is " + bodyBytesPerSecond);
        }
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
    }

    /** Returns the defaults for the given open-file limit. */
    static AccessLimits of(long files) {
        return new AccessLimits(
                (int) Math.max(MIN_CONNECTIONS, Math.min(DEFAULT_CONNECTIONS, files / 2)),
                DEFAULT_PER_MEMBER,
                DEFAULT_HEADER_TIMEOUT,
                DEFAULT_BODY_RATE);
    }

    /**
     * Returns the open-file limit, or {@code Long.MAX_VALUE} if it is unknown. A custom runtime image may lack the
     * {@code jdk.management} module, which reports the limit.
     */
    private static long openFileLimit() {
        if (ModuleLayer.boot().findModule("jdk.management").isEmpty()) {
            return Long.MAX_VALUE;
        }
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    /** Returns a copy with the given {@link #connections}. */
    public AccessLimits withConnections(int value) {
        return new AccessLimits(value, connectionsPerMember, headerTimeout, bodyBytesPerSecond);
    }

    /** Returns a copy with the given {@link #connectionsPerMember}. */
    public AccessLimits withConnectionsPerMember(int value) {
        return new AccessLimits(connections, value, headerTimeout, bodyBytesPerSecond);
    }

    /** Returns a copy with the given {@link #headerTimeout}. */
    public AccessLimits withHeaderTimeout(Duration value) {
        return new AccessLimits(connections, connectionsPerMember, value, bodyBytesPerSecond);
    }

    /** Returns a copy with the given {@link #bodyBytesPerSecond}. */
    public AccessLimits withBodyBytesPerSecond(int value) {
        return new AccessLimits(connections, connectionsPerMember, headerTimeout, value);
    }

    /** Returns the maximum number of unauthenticated connections. */
    public int unauthenticatedConnections() {
        return connections / 4;
    }

    /** Returns the maximum number of unauthenticated connections from one address. */
    public int unauthenticatedConnectionsPerAddress() {
        return unauthenticatedConnections() / 2;
    }
}
