package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.metrics.Collectors;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.MemberProxy;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.relay.traffic.DirectionCounts.TypeCounts;
import dev.rafthttp.relay.traffic.MemberPair;
import dev.rafthttp.relay.traffic.Traffic;
import io.prometheus.metrics.model.registry.Collector;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Exports the relay's traffic and connection counters to Prometheus. Removed members are omitted, and traffic from
 * unauthenticated clients is aggregated under one label.
 */
final class RelayMetrics {
    private static final String OTHER = "other";

    private final Membership membership;
    private final Traffic traffic;

    private interface DirectionReader {
        void read(String from, String to, DirectionCounts counts);
    }

    private RelayMetrics(Membership membership, Traffic traffic) {
        this.membership = membership;
        this.traffic = traffic;
    }

    static List<Collector> of(
            Membership membership, Supplier<List<Unrouted>> unrouted, Traffic traffic, MemberProxies proxies) {
        RelayMetrics metrics = new RelayMetrics(membership, traffic);
        return List.of(
                metrics.types(
                        "rafthttp_relay_sent_messages_total", "Messages forwarded to the receiver", TypeCounts::out),
                metrics.drops(),
                metrics.directions(
                        "rafthttp_relay_in_doubt_messages_total",
                        "Messages written to a stream that failed before delivery was confirmed",
                        DirectionCounts::inDoubtSum),
                Collectors.gauge(
                        "rafthttp_relay_unrouted_members",
                        "Cluster members that the relay cannot route without operator action",
                        () -> unrouted.get().size()),
                Collectors.rejectedPeerConnections(() -> sum(proxies, MemberProxy::rejectedPeerConnections)));
    }

    private static <K> Map<K, Long> sum(MemberProxies proxies, Function<MemberProxy, Map<K, Long>> counts) {
        Map<K, Long> sums = new HashMap<>();
        proxies.all().forEach(proxy -> counts.apply(proxy).forEach((key, count) -> sums.merge(key, count, Long::sum)));
        return sums;
    }

    private void forEach(DirectionReader reader) {
        Set<MemberId> present = new HashSet<>();
        for (RelayMember member : membership.all()) {
            present.add(member.id());
        }
        traffic.directions().forEach((MemberPair direction, DirectionCounts counts) -> {
            if (present.contains(direction.from()) && present.contains(direction.to())) {
                reader.read(direction.from().toString(), direction.to().toString(), counts);
            }
        });
        reader.read(OTHER, OTHER, traffic.others());
    }

    private Collector types(String name, String help, ToLongFunction<TypeCounts> count) {
        return Collectors.counter(
                name,
                help,
                counter -> forEach((from, to, counts) -> counts.types()
                        .forEach((type, ofType) -> counter.add(count.applyAsLong(ofType), from, to, type.toString()))),
                "from",
                "to",
                "type");
    }

    private Collector drops() {
        return Collectors.counter(
                "rafthttp_relay_dropped_messages_total",
                "Messages dropped by the relay",
                counter -> forEach((from, to, counts) -> counts.types()
                        .forEach((type, ofType) -> ofType.dropped()
                                .forEach((reason, messages) ->
                                        counter.add(messages, from, to, type.toString(), reason)))),
                "from",
                "to",
                "type",
                "reason");
    }

    private Collector directions(String name, String help, ToLongFunction<DirectionCounts> count) {
        return Collectors.counter(
                name,
                help,
                counter -> forEach((from, to, counts) -> counter.add(count.applyAsLong(counts), from, to)),
                "from",
                "to");
    }
}
