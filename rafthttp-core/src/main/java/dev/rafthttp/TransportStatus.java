package dev.rafthttp;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The status of a transport.
 *
 * <p>Only rafthttp creates this record and the nested ones. Their constructors are not API, because a release may add
 * components.
 *
 * @param member the local member's ID
 * @param cluster the cluster ID
 * @param peers the peers and remotes, sorted by ID
 * @param memory the memory budget, which other transports in the JVM may share
 * @param removed the report that the local member was removed from the cluster, if any
 * @param tls the expiry times and problems of the TLS files
 */
public record TransportStatus(
        MemberId member,
        ClusterId cluster,
        List<PeerStatus> peers,
        Memory memory,
        Optional<Removal> removed,
        TlsStatus tls) {
    /**
     * The state of a memory budget.
     *
     * @param usedBytes the memory used by buffers and by messages that are queued, being written or being decoded
     * @param limitBytes the size of the budget
     * @param maxMessageBytes the transport's message size limit
     * @param pressure how long the budget has been under memory pressure, or zero if there is no pressure
     * @param shared whether this is the default budget, which the transports in the JVM share
     */
    public record Memory(long usedBytes, long limitBytes, int maxMessageBytes, Duration pressure, boolean shared) {}

    /**
     * Describes how this member first learned that it was removed from the cluster.
     *
     * @param reportedBy the peer that reported the removal
     * @param since the time when the removal was reported
     * @param reason the peer's URL and response, in human-readable form
     */
    public record Removal(MemberId reportedBy, Instant since, String reason) {}
}
