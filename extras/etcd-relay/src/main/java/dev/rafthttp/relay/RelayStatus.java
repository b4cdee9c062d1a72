package dev.rafthttp.relay;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.admin.state.SnapshotSpace;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.MemberProxy;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Removal;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.relay.traffic.MemberPair;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.transport.JettyRaftTransport;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Supplies the relay's status and metrics to the admin API. Thread-safe. */
final class RelayStatus implements AdminApi.Subject {
    private final Topology topology;
    private final Membership membership;
    private final Map<MemberId, String> allNames;
    private final Supplier<List<Unrouted>> unrouted;
    private final MemberProxies proxies;
    private final Traffic traffic;
    private final SnapshotSpace snapshotSpace;
    private final Instruments instruments;
    private final int maxMessageBytes;

    /**
     * The response body of {@code GET /v1/status}.
     *
     * @param form the deployment mode: {@code alone} or {@code uplink}
     * @param names the names of current and former members
     * @param dropped the total number of dropped messages, including those of former members
     * @param decodeErrors the total number of undecodable posts and snapshots
     * @param corrupt the total number of streams closed because of invalid framing
     * @param rejectedApiRequests the number of rejected API requests, by status code
     * @param others the counters for messages whose sender or receiver is not a member
     */
    private record Document(
            ClusterId cluster,
            String form,
            Optional<MemberId> local,
            String run,
            int maxMessageBytes,
            List<Problem> problems,
            RaftStatus raft,
            List<MemberDocument> members,
            List<Unrouted> unrouted,
            List<Removal> removed,
            Map<MemberId, String> names,
            long dropped,
            long decodeErrors,
            long corrupt,
            Map<Integer, Long> rejectedApiRequests,
            List<Counts> directions,
            Counts others,
            List<ProxyStatus> proxies) {}

    private record Counts(
            Optional<MemberId> from,
            Optional<MemberId> to,
            long decodeErrors,
            long corrupt,
            long inDoubt,
            Map<MessageType, DirectionCounts.TypeCounts> types) {
        static Counts of(Optional<MemberPair> direction, DirectionCounts counts) {
            return new Counts(
                    direction.map(MemberPair::from),
                    direction.map(MemberPair::to),
                    counts.undecodableSum(),
                    counts.corruptSum(),
                    counts.inDoubtSum(),
                    counts.types());
        }

        long dropped() {
            return types.values().stream()
                    .flatMap(type -> type.dropped().values().stream())
                    .mapToLong(Long::longValue)
                    .sum();
        }
    }

    private record ProxyStatus(
            MemberId member,
            String name,
            Optional<String> version,
            Map<String, Long> rejectedPeerConnections,
            Map<Integer, Long> rejectedPeerRequests,
            List<PeerDocument> peers) {
        static ProxyStatus of(MemberProxy proxy) {
            return new ProxyStatus(
                    proxy.member().id(),
                    proxy.member().name(),
                    proxy.version().map(ServerVersion::toString),
                    proxy.rejectedPeerConnections(),
                    proxy.rejectedPeerRequests(),
                    proxy.status().peers().stream()
                            .map(peer -> PeerDocument.of(peer, Optional.empty()))
                            .toList());
        }
    }

    /** @param allNames a live view of the names of current and former members */
    RelayStatus(
            Topology topology,
            Membership membership,
            Map<MemberId, String> allNames,
            Supplier<List<Unrouted>> unrouted,
            MemberProxies proxies,
            Traffic traffic,
            SnapshotSpace snapshotSpace,
            Instruments instruments,
            int maxMessageBytes) {
        this.topology = topology;
        this.membership = membership;
        this.allNames = allNames;
        this.unrouted = unrouted;
        this.proxies = proxies;
        this.traffic = traffic;
        this.snapshotSpace = snapshotSpace;
        this.instruments = instruments;
        this.maxMessageBytes = maxMessageBytes;
    }

    @Override
    public List<Collector> metrics() {
        return Stream.concat(
                        RelayMetrics.of(membership, unrouted, traffic, proxies).stream(),
                        snapshotSpace.metrics().stream())
                .toList();
    }

    @Override
    public Map<String, Executor> threads() {
        return proxies.threads();
    }

    /** Always reports that the relay is ready, because the API starts only after all frontends have started. */
    @Override
    public Optional<String> notReady() {
        return Optional.empty();
    }

    @Override
    public Map<MemberId, String> names() {
        return membership.all().stream().collect(Collectors.toMap(RelayMember::id, RelayMember::name));
    }

    @Override
    public Optional<MemberId> named(String name) {
        return membership.findByName(name);
    }

    @Override
    public Optional<JettyRaftTransport> snapshotSender() {
        return proxies.uplinks();
    }

    @Override
    public List<TlsStatus> peerTls() {
        return proxies.all().stream().map(proxy -> proxy.status().tls()).toList();
    }

    @Override
    public Object status(Map<Integer, Long> rejectedApiRequests, List<TlsStatus> tls) {
        List<Counts> directions = traffic.directions().entrySet().stream()
                .map(each -> Counts.of(Optional.of(each.getKey()), each.getValue()))
                .toList();
        Counts others = Counts.of(Optional.empty(), traffic.others());
        RaftStatus raft = traffic.raft().status(this::nameOf);
        List<Unrouted> withoutRoute = unrouted.get();
        return new Document(
                topology.cluster(),
                topology.local().isPresent() ? "uplink" : "alone",
                topology.local(),
                instruments.events().run(),
                maxMessageBytes,
                problems(raft, withoutRoute, tls),
                raft,
                membership.documents(),
                withoutRoute,
                proxies.removed(),
                new TreeMap<>(allNames),
                traffic.forgottenDrops() + sum(directions, others, Counts::dropped),
                sum(directions, others, Counts::decodeErrors),
                sum(directions, others, Counts::corrupt),
                rejectedApiRequests,
                directions,
                others,
                proxies.all().stream().map(ProxyStatus::of).toList());
    }

    private String nameOf(MemberId member) {
        return allNames.getOrDefault(member, member.toString());
    }

    private List<Problem> problems(RaftStatus raft, List<Unrouted> withoutRoute, List<TlsStatus> tls) {
        Diagnosis diagnosis = new Diagnosis(this::nameOf);
        withoutRoute.forEach(member -> diagnosis.unrouted(member.id(), member.name(), member.reason()));
        diagnosis.tls(tls);
        snapshotSpace.addTo(diagnosis);
        instruments.extension().endpoints().addTo(diagnosis);
        return diagnosis.problems(
                raft, proxies.all().stream().map(MemberProxy::status).toList());
    }

    private static long sum(List<Counts> directions, Counts others, ToLongFunction<Counts> count) {
        return count.applyAsLong(others) + directions.stream().mapToLong(count).sum();
    }
}
