package dev.rafthttp;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The status of a transport.
 *
 * @param member this member
 * @param cluster the cluster it belongs to
 * @param peers its peers and remotes, by ID
 * @param removed the report of a peer that this member has been removed; empty if there is none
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
