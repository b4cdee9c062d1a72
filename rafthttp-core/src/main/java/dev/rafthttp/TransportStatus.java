package dev.rafthttp;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The status of a transport.
 *
 * @param member the local member's ID
 * @param cluster the cluster ID
 * @param peers the peers and remotes, sorted by ID
 * @param removed the report that the local member was removed from the cluster, if any
 */
public record TransportStatus(MemberId member, ClusterId cluster, List<PeerStatus> peers, Optional<Removal> removed) {
    /**
     * The first report that this member was removed from the cluster.
     *
     * @param reportedBy the reporting peer
     * @param since the time of the report
     * @param reason the peer's URL and response, in human-readable form
     */
    public record Removal(MemberId reportedBy, Instant since, String reason) {}
}
