package dev.rafthttp.relay.proxy;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.Coalescer;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.TransportListener;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Publishes lane, membership, snapshot and rejection events. Repeated events about the same subject are published at
 * most once per {@link #COALESCE_INTERVAL}, so that an outage does not evict other events from the log.
 *
 * <p>Thread-safe and non-blocking.
 */
public final class RelayEvents implements Coupling.Listener {
    /** The interval at which repeated events are published during a long outage. */
    static final Duration COALESCE_INTERVAL = Duration.ofSeconds(10);

    private final Topology topology;
    private final Coalescer.Later later;
    private final EventLog.Buffer members;
    private final EventLog.Buffer lanes;
    private final EventLog.Buffer snapshots;
    private final Coalescer<Rejection, String> rejections;

    private record Member(
            MemberId member,
            String name,
            List<URI> frontend,
            Optional<URI> target,
            Optional<URI> uplink,
            boolean learner) {}

    private record MemberRemoved(MemberId member, Optional<MemberId> reportedBy, String reason) {}

    private record LaneAttached(MemberId from, MemberId to, String lane) {}

    private record LaneDetached(MemberId from, MemberId to, String lane, String reason) {}

    private record SnapshotEnded(MemberId from, MemberId to, String direction, boolean succeeded, long bytes) {}

    /** The key by which rejected requests are coalesced. */
    private record Rejection(
            MemberId frontend, Optional<MemberId> from, RequestKind request, int status, boolean isDuplicateMember) {}

    private record RequestRejected(
            MemberId frontend,
            Optional<MemberId> from,
            String request,
            int status,
            String reason,
            long requests,
            long total) {}

    enum RequestKind {
        STREAM,
        POST,
        SNAPSHOT;

        private String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * @param log receives the events
     * @param later schedules the publication of coalesced events
     */
    public RelayEvents(EventLog log, Topology topology, Coalescer.Later later) {
        this.topology = topology;
        this.later = later;
        members = log.newBuffer();
        lanes = log.newBuffer();
        snapshots = log.newBuffer();
        EventLog.Buffer rejected = log.newLatestOnlyBuffer();
        rejections = new Coalescer<>(
                COALESCE_INTERVAL.toMillis(),
                (rejection, count, total, reason, time) -> rejected.add(
                        rejection.isDuplicateMember() ? "duplicate-member" : "request-rejected",
                        rejection.toString(),
                        new RequestRejected(
                                rejection.frontend(),
                                rejection.from(),
                                rejection.request().label(),
                                rejection.status(),
                                reason,
                                count,
                                total),
                        time));
    }

    /** Reports that a member was added or promoted, or that its name, frontend or next hop changed. */
    void memberPut(RelayMember member, boolean isNew) {
        Optional<URI> nextHop = Optional.of(member.nextHop());
        boolean isDirect = topology.isDirect(member.id());
        members.add(
                isNew ? "member-added" : "member-updated",
                new Member(
                        member.id(),
                        member.name(),
                        member.frontends(),
                        nextHop.filter(url -> isDirect),
                        nextHop.filter(url -> !isDirect),
                        member.learner()));
    }

    void memberRemoved(Removal removal) {
        members.add("member-removed", new MemberRemoved(removal.member(), removal.reportedBy(), removal.reason()));
    }

    @Override
    public void attached(Link link) {
        lanes.add(
                "lane-attached",
                new LaneAttached(link.from(), link.to(), link.type().label()));
    }

    @Override
    public void detached(Link link, Throwable cause) {
        lanes.add(
                "lane-detached",
                new LaneDetached(link.from(), link.to(), link.type().label(), String.valueOf(cause.getMessage())));
    }

    /** Returns a listener that reports the snapshots sent and received by a member's proxy. */
    TransportListener snapshotsOf(MemberId proxied) {
        return peer -> event -> {
            if (event instanceof PeerEvent.SnapshotEnded ended) {
                snapshots.add(
                        "snapshot-ended",
                        ended.direction() == Direction.OUTBOUND
                                ? new SnapshotEnded(proxied, peer, "to", ended.succeeded(), ended.bytes())
                                : new SnapshotEnded(peer, proxied, "from", ended.succeeded(), ended.bytes()));
            }
        };
    }

    /**
     * Reports a request that the relay or the proxied member rejected.
     *
     * @param from the sender, if it is a known member
     */
    void requestRejected(MemberId frontend, Optional<MemberId> from, RequestKind request, int status, String reason) {
        boolean isDuplicateMember = reason.startsWith(RejectionReason.DUPLICATE_MEMBER.text());
        rejections.add(new Rejection(frontend, from, request, status, isDuplicateMember), reason, later);
    }

    /** Discards the counts of rejected requests that were sent to or from a member. */
    void forget(MemberId member) {
        rejections.forget(each -> each.frontend().equals(member) || each.from().equals(Optional.of(member)));
    }
}
