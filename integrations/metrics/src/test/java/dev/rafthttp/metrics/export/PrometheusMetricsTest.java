package dev.rafthttp.metrics.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.fixture.TestStatuses;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PrometheusMetricsTest {
    private static final MemberId A = MemberId.parse("a");
    private static final MemberId B = MemberId.parse("b");
    private static final MemberId C = MemberId.parse("c");

    private final PrometheusRegistry registry = new PrometheusRegistry();
    private final PrometheusMetrics metrics = PrometheusMetrics.in(registry);
    private final TransportListener ofA = metrics.of(A);

    private Stream<? extends DataPointSnapshot> points(String name) {
        return registry.scrape().stream()
                .filter(metric -> withoutTotal(metric.getMetadata().getName()).equals(withoutTotal(name)))
                .map(MetricSnapshot::getDataPoints)
                .flatMap(List::stream);
    }

    /** Whether an untyped metric keeps this suffix in its metadata depends on the client's version. */
    private static String withoutTotal(String name) {
        return name.replaceFirst("_total$", "");
    }

    private List<String> series(String name) {
        return points(name)
                .map(point -> String.join(
                        " ",
                        point.getLabels().stream()
                                .map(label -> label.getName() + "=" + label.getValue())
                                .toList()))
                .sorted()
                .toList();
    }

    private double value(String name, String... labels) {
        DataPointSnapshot point = points(name)
                .filter(each -> each.getLabels().equals(Labels.of(labels)))
                .findAny()
                .orElseThrow(() -> new AssertionError(name + " has only " + series(name)));
        if (point instanceof CounterSnapshot.CounterDataPointSnapshot counter) {
            return counter.getValue();
        }
        return point instanceof GaugeSnapshot.GaugeDataPointSnapshot gauge
                ? gauge.getValue()
                : ((UnknownSnapshot.UnknownDataPointSnapshot) point).getValue();
    }

    @Test
    void shouldCountMessagesByLaneAndType() {
        PeerListener b = Statuses.start(ofA, B);
        b.sent(Lane.MSGAPP, MessageType.MsgApp, 1, 100);
        b.sent(Lane.MSGAPP, MessageType.MsgApp, 2, 50);
        b.sent(Lane.PIPELINE, MessageType.MsgApp, 1, 7);
        b.received(Lane.MESSAGE, MessageType.MsgForgetLeader, 1, 9);

        assertThat(value("rafthttp_sent_messages", "local", "a", "peer", "b", "lane", "msgapp", "type", "MsgApp"))
                .isEqualTo(3);
        assertThat(value("rafthttp_sent_bytes", "local", "a", "peer", "b", "lane", "msgapp", "type", "MsgApp"))
                .isEqualTo(150);
        assertThat(value("etcd_network_peer_sent_bytes", "To", "b")).isEqualTo(157);
        assertThat(value("etcd_network_peer_received_bytes", "From", "b")).isEqualTo(9);
        assertThat(series("rafthttp_received_messages"))
                .containsExactly("lane=message local=a peer=b type=MsgForgetLeader");
    }

    @Test
    void shouldLabelDropsWithDirectionAndReason() {
        PeerListener b = Statuses.start(ofA, B);
        b.onEvent(Statuses.drop(Direction.OUTBOUND, Lane.MESSAGE, MessageType.MsgProp, DropReason.CLOSED));
        b.onEvent(Statuses.drop(Direction.INBOUND, Lane.MESSAGE, MessageType.MsgProp, DropReason.CLOSED));
        b.onEvent(Statuses.drop(Direction.INBOUND, Lane.MESSAGE, MessageType.MsgProp, DropReason.CLOSED));
        b.onEvent(new PeerEvent.InDoubt(Lane.MSGAPP, 5));

        assertThat(series("rafthttp_dropped_messages"))
                .containsExactly(
                        "direction=from lane=message local=a peer=b reason=closed type=MsgProp",
                        "direction=to lane=message local=a peer=b reason=closed type=MsgProp");
        assertThat(value("etcd_network_peer_sent_failures", "To", "b")).isEqualTo(6);
        assertThat(value("etcd_network_peer_received_failures", "From", "b")).isEqualTo(2);
    }

    @Test
    void shouldOmitSeriesForRemovedOrUnstartedPeers() {
        PeerListener b = Statuses.start(ofA, B);
        b.sent(Lane.MESSAGE, MessageType.MsgVote, 1, 1);
        assertThat(series("rafthttp_sent_messages")).hasSize(1);

        b.onEvent(new PeerEvent.Closed());
        ofA.forPeer(C).sent(Lane.MESSAGE, MessageType.MsgVote, 1, 1);

        assertThat(registry.scrape())
                .allSatisfy(metric -> assertThat(metric.getDataPoints()).isEmpty());
    }

    @Test
    void shouldShareOneSeriesAcrossUnknownPeers() {
        ofA.onStart(() -> Statuses.TRANSPORT);
        for (long id = 100; id < 200; id++) {
            ofA.forUnknown(new MemberId(id))
                    .onEvent(Statuses.drop(
                            Direction.OUTBOUND, Lane.MESSAGE, MessageType.MsgVote, DropReason.UNKNOWN_PEER));
        }

        assertThat(value("rafthttp_unknown_peer_messages", "local", "a")).isEqualTo(100);
        assertThat(series("rafthttp_dropped_messages")).isEmpty();
    }

    @Test
    void shouldSumIdenticalSeriesAcrossTransports() {
        PeerListener fromA = Statuses.start(ofA, B);
        PeerListener fromC = Statuses.start(metrics.of(C), B);
        for (PeerListener b : List.of(fromA, fromC)) {
            b.sent(Lane.MESSAGE, MessageType.MsgVote, 1, 10);
            b.onEvent(new PeerEvent.RoundTrip(Lane.PIPELINE, 250_000));
        }

        assertThat(value("etcd_network_peer_sent_bytes", "To", "b")).isEqualTo(20);
        assertThat(series("etcd_network_active_peers")).containsExactly("Local=a Remote=b", "Local=c Remote=b");
        HistogramDataPointSnapshot probes = points("etcd_network_peer_round_trip_time_seconds")
                .map(HistogramDataPointSnapshot.class::cast)
                .findAny()
                .orElseThrow();
        assertThat(probes.getCount()).isEqualTo(2);
        assertThat(probes.getSum()).isEqualTo(0.0005, within(1e-9));
        assertThat(probes.getClassicBuckets().getUpperBound(2)).isEqualTo(0.0004);
        assertThat(probes.getClassicBuckets().getCount(2)).isEqualTo(2);

        fromC.onEvent(new PeerEvent.Closed());
        assertThat(value("etcd_network_peer_sent_bytes", "To", "b")).isEqualTo(10);
    }

    @Test
    void shouldExportEtcdSnapshotMetrics() {
        PeerListener b = Statuses.start(ofA, B, snapshot(true, State.TRANSFERRING, 400, 100));
        b.onEvent(new PeerEvent.SnapshotEnded(Direction.OUTBOUND, true, 1_000, 200_000_000));
        b.onEvent(new PeerEvent.SnapshotEnded(Direction.OUTBOUND, false, 500, 0));

        assertThat(value("etcd_network_snapshot_send_success", "To", "b")).isEqualTo(1);
        assertThat(value("etcd_network_snapshot_send_failures", "To", "b")).isEqualTo(1);
        assertThat(value("etcd_network_snapshot_send_inflights_total", "To", "b"))
                .isEqualTo(1);
        assertThat(value("etcd_network_peer_sent_bytes", "To", "b")).isEqualTo(1_500);
    }

    private static SnapshotProgress snapshot(boolean outbound, State state, long bytes, long rate) {
        return TestStatuses.snapshot(outbound, state, snapshot -> {
            snapshot.bytes = bytes;
            snapshot.totalBytes = OptionalLong.of(1_000);
            snapshot.bytesPerSecond = rate;
        });
    }

    @Test
    void shouldExportSnapshotProgressAndRetriesByDirection() {
        PeerListener b = Statuses.start(
                ofA,
                B,
                snapshot(true, State.TRANSFERRING, 400, 100),
                snapshot(true, State.QUEUED, 0, 0),
                snapshot(false, State.RESUMING, 7, 0));
        b.onEvent(new PeerEvent.SnapshotRetried(
                Direction.OUTBOUND, RetryReason.DAMAGED, snapshot(true, State.RESUMING, 0, 0)));
        String[] to = {"local", "a", "peer", "b", "direction", "to"};
        String[] from = {"local", "a", "peer", "b", "direction", "from"};

        assertThat(value("rafthttp_snapshot_bytes_per_second", to)).isEqualTo(100);
        assertThat(value("rafthttp_snapshot_remaining_seconds", to)).isEqualTo(6);
        assertThat(value("rafthttp_snapshot_remaining_seconds", from)).isZero();
        assertThat(value(
                        "rafthttp_snapshot_retries", "local", "a", "peer", "b", "direction", "to", "reason", "damaged"))
                .isEqualTo(1);
        assertThat(value(
                        "rafthttp_snapshot_retries",
                        "local",
                        "a",
                        "peer",
                        "b",
                        "direction",
                        "from",
                        "reason",
                        "damaged"))
                .isZero();
    }

    /** Uses the pipeline lane, because stream lanes have only one writer at a time. */
    @Test
    void shouldCountAllMessagesFromConcurrentSenders() throws InterruptedException {
        int each = 10_000;
        PeerListener b = Statuses.start(ofA, B);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Thread thread = new Thread(() -> {
                for (int message = 0; message < each; message++) {
                    b.sent(Lane.PIPELINE, MessageType.MsgSnap, 1, 3);
                    b.onEvent(
                            Statuses.drop(Direction.OUTBOUND, Lane.PIPELINE, MessageType.MsgSnap, DropReason.REJECTED));
                }
            });
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) {
            thread.join();
        }

        assertThat(value("etcd_network_peer_sent_bytes", "To", "b")).isEqualTo(3 * 4 * each);
        assertThat(value("etcd_network_peer_sent_failures", "To", "b")).isEqualTo(4 * each);
    }

    @Test
    void shouldRejectDuplicateRegistration() {
        assertThatThrownBy(() -> PrometheusMetrics.in(registry))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("duplicate");
    }

    @Test
    void shouldRegisterAgainWhenUnregistered() {
        registry.unregister(metrics);

        PrometheusMetrics.in(registry);

        assertThat(registry.scrape()).isNotEmpty();
    }

    @Test
    void shouldNotRunCollectorsOfApplicationWhenRegistering() {
        PrometheusRegistry starting = new PrometheusRegistry();
        starting.register((Collector) () -> {
            throw new IllegalStateException("the application has not started");
        });

        assertThatCode(() -> PrometheusMetrics.in(starting)).doesNotThrowAnyException();
    }
}
