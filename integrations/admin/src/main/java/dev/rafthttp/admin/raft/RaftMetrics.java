package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.raft.RaftStatus.Follower;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Exports the state of a {@link RaftObserver} to Prometheus, with one pass over the groups per scrape. Unknown values
 * are omitted.
 */
public final class RaftMetrics implements MultiCollector {

    private static final String MEMBER = "member";

    private final RaftObserver observer;

    public RaftMetrics(RaftObserver observer) {
        this.observer = observer;
    }

    @Override
    public MetricSnapshots collect() {
        RaftObserver.Totals totals = observer.totals();
        ObservedGroup.View single = totals.single();
        return MetricSnapshots.of(
                gauge("rafthttp_raft_term", "Current term of group 0", positive(single.term())),
                gauge("rafthttp_raft_commit_index", "Commit index of group 0", positive(single.commit())),
                gauge(
                        "rafthttp_raft_tolerated_failures",
                        "Number of additional voter failures that group 0 can tolerate; negative if the quorum is lost",
                        totals.quorum().map(RaftStatus.Quorum::tolerates)),
                gauge(
                        "rafthttp_raft_groups",
                        "Number of Raft groups in each state: `led`, `quiet`, `leaderless` or `unknown`",
                        totals.states(),
                        state -> Labels.of("state", state.label())),
                byMember("rafthttp_raft_leaders", "Number of Raft groups led by the member", totals.leaders()),
                byMember(
                        "rafthttp_raft_follower_lag_entries",
                        "Number of committed entries not yet acknowledged by the follower (maximum across groups)",
                        highest(totals.followers(), Follower::lagEntries)),
                byMember(
                        "rafthttp_raft_follower_lag_seconds",
                        "Age of the oldest committed entry not yet acknowledged by the follower"
                                + " (maximum across groups)",
                        highest(totals.followers(), Follower::lagSeconds)),
                CounterSnapshot.builder()
                        .name("rafthttp_raft_elections")
                        .help("Number of successful elections across all groups")
                        .dataPoint(CounterDataPointSnapshot.builder()
                                .value((double) totals.elections())
                                .build())
                        .build());
    }

    private static Optional<Long> positive(long value) {
        return Optional.of(value).filter(any -> value > 0);
    }

    private static Map<MemberId, Double> highest(
            List<Follower> followers, Function<Follower, Optional<? extends Number>> value) {
        Map<MemberId, Double> highest = new HashMap<>();
        for (Follower follower : followers) {
            value.apply(follower).ifPresent(known -> highest.merge(follower.member(), known.doubleValue(), Math::max));
        }
        return highest;
    }

    private static GaugeSnapshot gauge(String name, String help, Optional<? extends Number> value) {
        Map<Labels, Number> values = new HashMap<>();
        value.ifPresent(known -> values.put(Labels.EMPTY, known));
        return gauge(name, help, values, Function.identity());
    }

    private static GaugeSnapshot byMember(String name, String help, Map<MemberId, ? extends Number> values) {
        return gauge(name, help, values, member -> Labels.of(MEMBER, member.toString()));
    }

    private static <K> GaugeSnapshot gauge(
            String name, String help, Map<K, ? extends Number> values, Function<K, Labels> labels) {
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
        values.forEach((key, value) -> gauge.dataPoint(GaugeDataPointSnapshot.builder()
                .labels(labels.apply(key))
                .value(value.doubleValue())
                .build()));
        return gauge.build();
    }
}
