package dev.rafthttp.admin.json;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.MessageLimits;
import dev.rafthttp.PeerStatus.ProbeStatus;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A peer's entry in a status document. Lanes have the same structure as in the transport's status.
 *
 * @param remote true for a member that has not been added as a peer; otherwise absent
 * @param name the peer's configured name, if any
 */
public record PeerDocument(
        MemberId id,
        List<URI> urls,
        Dialect dialect,
        Optional<Boolean> remote,
        Optional<Instant> activeSince,
        long received,
        Map<DropReason, Long> inboundDropped,
        long impersonated,
        Map<Lane, LaneStatus> lanes,
        Optional<Long> probeRoundTripNanos,
        List<SnapshotDocument> snapshots,
        Optional<MessageLimits> maxMessageBytes,
        Optional<String> name) {

    public static PeerDocument of(PeerStatus peer, Optional<String> name) {
        return new PeerDocument(
                peer.id(),
                peer.urls(),
                peer.dialect(),
                Optional.of(true).filter(any -> peer.remote()),
                peer.activeSince(),
                peer.received(),
                peer.inboundDropped(),
                peer.impersonated(),
                peer.lanes(),
                peer.probe().filter(ProbeStatus::healthy).map(ProbeStatus::roundTripNanos),
                peer.snapshots().stream().map(SnapshotDocument::of).toList(),
                peer.maxMessageBytes(),
                name);
    }
}
