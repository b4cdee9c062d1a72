package dev.rafthttp.metrics.export;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.metrics.export.PeerCounts.LaneCounts;
import dev.rafthttp.metrics.export.PeerCounts.Snapshots;
import dev.rafthttp.metrics.export.TransportCounts.Counted;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.Direction;
import io.prometheus.metrics.model.registry.MetricType;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * A metric, and how its values are read from what transports count. {@link #ALL} is the only list of the metrics of
 * transports.
 *
 * <p>etcd's metrics keep their names and labels, so that boards for etcd work. etcd has some counters whose names do not
 * end in {@code _total}, and gauges whose names do. They have no type here, because Prometheus' rules allow such names
 * only then.
 *
 * @param name with all suffixes, as Prometheus shows it
 * @param help the meaning, as in docs/reference/metrics.md
 * @param reader adds the values of one transport
 */
record Metric(MetricType type, String name, List<String> labels, String help, BiConsumer<Counted, Samples> reader) {
    private static final List<Lane> LANES = List.of(Lane.values());

    /** The lanes that have a stream. */
    private static final List<Lane> STREAMS = List.of(Lane.MSGAPP, Lane.MESSAGE);

    private static final List<String> LOCAL_REMOTE = List.of("Local", "Remote");
    private static final List<String> TO = List.of("To");
    private static final List<String> FROM = List.of("From");
    private static final List<String> PEER = List.of("local", "peer");
    private static final List<String> LANE = List.of("local", "peer", "lane");
    private static final List<String> TYPE = List.of("local", "peer", "lane", "type");
    private static final List<String> DIRECTION = List.of("local", "peer", "direction");
    private static final List<String> RETRY = List.of("local", "peer", "direction", "reason");
    private static final List<String> DROP = List.of("local", "peer", "direction", "lane", "type", "reason");

    static final List<Metric> ALL = Stream.of(
                    ofEtcd(), ofMessages(), ofLanes(), ofEncodings(), ofPeers(), ofTransfers())
            .flatMap(List::stream)
            .toList();

    /** Reads the values of one peer. */
    private interface PeerReader {
        void read(Counted transport, Counted.Peer peer, Samples samples);
    }

    /** Reads the messages of one peer, lane and type. */
    private interface TypeReader {
        long read(long messages, long bytes);
    }

    private static Metric of(MetricType type, String name, List<String> labels, String help, PeerReader reader) {
        return new Metric(
                type,
                name,
                labels,
                help,
                (transport, samples) -> transport.peers().forEach(peer -> reader.read(transport, peer, samples)));
    }

    /** A metric of etcd that has only the peer as a label. */
    private static Metric of(
            MetricType type, String name, List<String> label, String help, ToDoubleFunction<PeerCounts> value) {
        return of(
                type,
                name,
                label,
                help,
                (transport, peer, samples) -> samples.add(
                        value.applyAsDouble(peer.counts()), peer.counts().id()));
    }

    private static List<Metric> ofEtcd() {
        return Stream.of(
                        List.of(
                                of(
                                        MetricType.GAUGE,
                                        "etcd_network_active_peers",
                                        LOCAL_REMOTE,
                                        "1 while the peer is active, otherwise 0",
                                        Metric::active),
                                of(
                                        MetricType.COUNTER,
                                        "etcd_network_disconnected_peers_total",
                                        LOCAL_REMOTE,
                                        "How often the peer stopped being active",
                                        (transport, peer, samples) -> samples.add(
                                                peer.counts().disconnected.sum(),
                                                transport.local(),
                                                peer.counts().id())),
                                of(
                                        MetricType.COUNTER,
                                        "etcd_network_peer_sent_bytes_total",
                                        TO,
                                        "Bytes of messages and snapshot data that were sent to the peer",
                                        counts -> counts.sent.bytes() + counts.snapshotsSent.bytes.doubleValue()),
                                of(
                                        MetricType.COUNTER,
                                        "etcd_network_peer_received_bytes_total",
                                        FROM,
                                        "Bytes of messages and snapshot data that came from the peer",
                                        counts ->
                                                counts.received.bytes() + counts.snapshotsReceived.bytes.doubleValue()),
                                of(
                                        MetricType.COUNTER,
                                        "etcd_network_peer_sent_failures_total",
                                        TO,
                                        "Messages to the peer that were dropped or are in doubt",
                                        counts -> counts.dropped.sum() + sum(counts, lane -> lane.inDoubt.sum())),
                                of(
                                        MetricType.COUNTER,
                                        "etcd_network_peer_received_failures_total",
                                        FROM,
                                        "Messages from the peer that were dropped, and streams whose bytes were not"
                                                + " frames",
                                        counts ->
                                                counts.droppedReceived.sum() + sum(counts, lane -> lane.corrupt.sum())),
                                of(
                                        MetricType.HISTOGRAM,
                                        "etcd_network_peer_round_trip_time_seconds",
                                        TO,
                                        "How long the responses to probes took",
                                        (transport, peer, samples) -> samples.add(
                                                peer.counts().lane(Lane.PIPELINE).roundTrips,
                                                peer.counts().id()))),
                        ofSnapshots("send", "sent to the peer", TO, counts -> counts.snapshotsSent),
                        ofSnapshots("receive", "received from the peer", FROM, counts -> counts.snapshotsReceived))
                .flatMap(List::stream)
                .toList();
    }

    private static void active(Counted transport, Counted.Peer peer, Samples samples) {
        if (!peer.status().remote()) {
            samples.add(
                    peer.status().activeSince().isPresent() ? 1 : 0,
                    transport.local(),
                    peer.counts().id());
        }
    }

    private static double sum(PeerCounts counts, ToDoubleFunction<LaneCounts> count) {
        return Stream.of(Lane.values()).map(counts::lane).mapToDouble(count).sum();
    }

    private static List<Metric> ofSnapshots(
            String verb, String done, List<String> label, Function<PeerCounts, Snapshots> snapshots) {
        String prefix = "etcd_network_snapshot_" + verb;
        return List.of(
                of(
                        MetricType.UNKNOWN,
                        prefix + "_success",
                        label,
                        "Snapshots with data that were " + done,
                        counts -> snapshots.apply(counts).durations.counted().count()),
                of(
                        MetricType.UNKNOWN,
                        prefix + "_failures",
                        label,
                        "Snapshots with data that failed to be " + done,
                        counts -> snapshots.apply(counts).failed.sum()),
                of(
                        MetricType.UNKNOWN,
                        prefix + "_inflights_total",
                        label,
                        "Snapshots with data that are being " + done + " now",
                        counts -> snapshots.apply(counts).inFlight.get()),
                of(
                        MetricType.HISTOGRAM,
                        prefix + "_total_duration_seconds",
                        label,
                        "How long it took until a snapshot with its data was " + done,
                        (transport, peer, samples) -> samples.add(
                                snapshots.apply(peer.counts()).durations,
                                peer.counts().id())));
    }

    private static List<Metric> ofMessages() {
        return List.of(
                messages(
                        "rafthttp_sent_messages_total",
                        "Messages that were written to a stream or post",
                        counts -> counts.sent,
                        (messages, bytes) -> messages),
                messages(
                        "rafthttp_sent_bytes_total",
                        "The size of these messages on the wire",
                        counts -> counts.sent,
                        (messages, bytes) -> bytes),
                messages(
                        "rafthttp_received_messages_total",
                        "Messages that came from the peer and were given to Raft",
                        counts -> counts.received,
                        (messages, bytes) -> messages),
                messages(
                        "rafthttp_received_bytes_total",
                        "The size of these messages on the wire",
                        counts -> counts.received,
                        (messages, bytes) -> bytes),
                of(
                        MetricType.COUNTER,
                        "rafthttp_dropped_messages_total",
                        DROP,
                        "Messages to or from the peer (`direction`) that were dropped",
                        Metric::dropped),
                new Metric(
                        MetricType.COUNTER,
                        "rafthttp_unknown_peer_messages_total",
                        List.of("local"),
                        "Messages that were dropped because they were to members that are not peers",
                        (transport, samples) -> samples.add(transport.toUnknown(), transport.local())));
    }

    private static Metric messages(
            String name, String help, Function<PeerCounts, MessageCounts> direction, TypeReader value) {
        return of(
                MetricType.COUNTER,
                name,
                TYPE,
                help,
                (transport, peer, samples) -> direction
                        .apply(peer.counts())
                        .forEach((lane, type, messages, bytes) -> samples.add(
                                value.read(messages, bytes),
                                transport.local(),
                                peer.counts().id(),
                                lane.label(),
                                type)));
    }

    private static void dropped(Counted transport, Counted.Peer peer, Samples samples) {
        peer.counts()
                .dropped
                .forEach((lane, type, reason, messages) ->
                        dropped(transport, peer, "to", lane, type, reason, messages, samples));
        peer.counts()
                .droppedReceived
                .forEach((lane, type, reason, messages) ->
                        dropped(transport, peer, "from", lane, type, reason, messages, samples));
    }

    private static void dropped(
            Counted transport,
            Counted.Peer peer,
            String direction,
            Lane lane,
            MessageType type,
            DropReason reason,
            long messages,
            Samples samples) {
        samples.add(messages, transport.local(), peer.counts().id(), direction, lane.label(), type, reason.label());
    }

    private static List<Metric> ofLanes() {
        return List.of(
                status(
                        MetricType.COUNTER,
                        "rafthttp_delivered_messages_total",
                        "Messages that the peer has confirmed",
                        LaneStatus::delivered),
                lane(
                        "rafthttp_in_doubt_messages_total",
                        "Messages of which nobody knows whether the peer has them",
                        lane -> lane.inDoubt.sum()),
                status(
                        MetricType.GAUGE,
                        "rafthttp_queued_messages",
                        "Messages that wait to be sent",
                        LaneStatus::queuedMessages),
                status(
                        MetricType.GAUGE,
                        "rafthttp_queued_bytes",
                        "The encoded size of these messages",
                        LaneStatus::queuedBytes),
                lane(
                        "rafthttp_process_failures_total",
                        "Messages from the peer that Raft failed to take",
                        lane -> lane.processFailed.sum()),
                lanes(
                        STREAMS,
                        MetricType.GAUGE,
                        "rafthttp_stream_attached",
                        "1 while a stream to the peer is attached, otherwise 0",
                        (peer, lane) -> status(peer, lane).attached() ? 1 : 0),
                lanes(
                        STREAMS,
                        MetricType.GAUGE,
                        "rafthttp_stream_batched",
                        "1 while the stream to the peer goes in batches of finite posts, otherwise 0",
                        (peer, lane) -> status(peer, lane).batched() ? 1 : 0),
                stream(
                        "rafthttp_closed_streams_total",
                        "Attached streams to the peer that closed",
                        stream -> stream.closed.sum()),
                stream(
                        "rafthttp_failed_streams_total",
                        "Streams to the peer that closed because this member failed",
                        stream -> stream.failed.sum()),
                stream(
                        "rafthttp_corrupt_streams_total",
                        "Streams from the peer that were closed because their bytes were not frames",
                        stream -> stream.corrupt.sum()),
                of(
                        MetricType.HISTOGRAM,
                        "rafthttp_round_trip_seconds",
                        LANE,
                        "How long the responses to link heartbeats took, on the streams that carry the messages",
                        (transport, peer, samples) -> STREAMS.forEach(lane -> samples.add(
                                peer.counts().lane(lane).roundTrips,
                                transport.local(),
                                peer.counts().id(),
                                lane.label()))));
    }

    private static List<Metric> ofEncodings() {
        return List.of(
                lanes(
                        STREAMS,
                        MetricType.GAUGE,
                        "rafthttp_stream_compressed",
                        "1 if the last stream to the peer has compression, otherwise 0",
                        (peer, lane) ->
                                status(peer, lane).encoding().compression().isPresent() ? 1 : 0),
                lanes(
                        STREAMS,
                        MetricType.GAUGE,
                        "rafthttp_stream_checksummed",
                        "1 if the last stream to the peer has checksums, otherwise 0",
                        (peer, lane) -> status(peer, lane).encoding().checksums() ? 1 : 0),
                status(
                        MetricType.COUNTER,
                        "rafthttp_compression_input_bytes_total",
                        "Bytes to the peer before compression; on the lane `pipeline`, those of snapshots",
                        lane -> lane.encoding().bytesBefore()),
                status(
                        MetricType.COUNTER,
                        "rafthttp_compression_output_bytes_total",
                        "What these bytes became, with the headers and checksums of blocks",
                        lane -> lane.encoding().bytesAfter()),
                status(
                        MetricType.COUNTER,
                        "rafthttp_checksum_mismatches_total",
                        "Streams, posts and parts of snapshots from the peer that were altered on their way",
                        lane -> lane.encoding().checksumMismatches()));
    }

    private static LaneStatus status(Counted.Peer peer, Lane lane) {
        return Objects.requireNonNull(peer.status().lanes().get(lane));
    }

    private static Metric status(MetricType type, String name, String help, ToDoubleFunction<LaneStatus> value) {
        return lanes(LANES, type, name, help, (peer, lane) -> value.applyAsDouble(status(peer, lane)));
    }

    private static Metric lane(String name, String help, ToDoubleFunction<LaneCounts> value) {
        return counter(LANES, name, help, value);
    }

    private static Metric stream(String name, String help, ToDoubleFunction<LaneCounts> value) {
        return counter(STREAMS, name, help, value);
    }

    private static Metric counter(List<Lane> lanes, String name, String help, ToDoubleFunction<LaneCounts> value) {
        return lanes(
                lanes,
                MetricType.COUNTER,
                name,
                help,
                (peer, lane) -> value.applyAsDouble(peer.counts().lane(lane)));
    }

    /** Reads the value of one lane of a peer. */
    private interface LaneReader {
        double read(Counted.Peer peer, Lane lane);
    }

    private static Metric lanes(List<Lane> lanes, MetricType type, String name, String help, LaneReader value) {
        return of(
                type,
                name,
                LANE,
                help,
                (transport, peer, samples) -> lanes.forEach(lane -> samples.add(
                        value.read(peer, lane), transport.local(), peer.counts().id(), lane.label())));
    }

    private static List<Metric> ofPeers() {
        return List.of(
                of(
                        MetricType.COUNTER,
                        "rafthttp_unreachable_reports_total",
                        PEER,
                        "How often Raft was told that the peer is unreachable",
                        (transport, peer, samples) -> samples.add(
                                peer.counts().unreachable.sum(),
                                transport.local(),
                                peer.counts().id())),
                of(
                        MetricType.GAUGE,
                        "rafthttp_peer_slow",
                        PEER,
                        "1 while messages to the peer take longer than usual, otherwise 0",
                        (transport, peer, samples) -> samples.add(
                                peer.status().link().filter(LinkStatus::slow).isPresent() ? 1 : 0,
                                transport.local(),
                                peer.counts().id())),
                of(
                        MetricType.COUNTER,
                        "rafthttp_impersonations_total",
                        PEER,
                        "Requests in the name of the peer that came without its certificate, and were refused",
                        (transport, peer, samples) -> samples.add(
                                peer.counts().impersonated.sum(),
                                transport.local(),
                                peer.counts().id())),
                of(
                        MetricType.GAUGE,
                        "rafthttp_clock_difference_seconds",
                        PEER,
                        "How far the clock of the peer is ahead of ours, as the last probe saw it",
                        (transport, peer, samples) -> peer.status()
                                .probe()
                                .filter(probe -> probe.healthy())
                                .ifPresent(probe -> samples.add(
                                        (double) probe.clockDifferenceNanos() / TimeUnit.SECONDS.toNanos(1),
                                        transport.local(),
                                        peer.counts().id()))));
    }

    private static List<Metric> ofTransfers() {
        return List.of(
                underWay(
                        "rafthttp_snapshot_transferred_bytes",
                        "Bytes that the receiver has of the snapshots under way to or from the peer (`direction`)",
                        all -> all.mapToLong(SnapshotProgress::bytes).sum()),
                underWay(
                        "rafthttp_snapshot_size_bytes",
                        "The size of these snapshots, as far as it is known",
                        all -> all.mapToLong(each -> each.totalBytes().orElse(0))
                                .sum()),
                underWay(
                        "rafthttp_snapshot_bytes_per_second",
                        "The rate of these snapshots in the last two to four seconds",
                        all -> all.mapToLong(SnapshotProgress::bytesPerSecond).sum()),
                underWay(
                        "rafthttp_snapshot_remaining_seconds",
                        "The estimated time until the last of these snapshots ends; 0 if there is no estimate",
                        all -> all.flatMap(each -> each.remaining().stream())
                                .mapToDouble(remaining -> remaining.toMillis() / 1e3)
                                .max()
                                .orElse(0)),
                of(
                        MetricType.GAUGE,
                        "rafthttp_queued_snapshots",
                        PEER,
                        "Snapshots to the peer that wait until fewer are being sent",
                        (transport, peer, samples) -> samples.add(
                                peer.status().snapshots().stream()
                                        .filter(each -> each.state() == SnapshotProgress.State.QUEUED)
                                        .count(),
                                transport.local(),
                                peer.counts().id())),
                of(
                        MetricType.COUNTER,
                        "rafthttp_snapshot_retries_total",
                        RETRY,
                        "How often a snapshot to or from the peer was interrupted, and went on",
                        Metric::retries));
    }

    /** Has its series also while no snapshot is under way, because Micrometer must know them in advance. */
    private static Metric underWay(String name, String help, ToDoubleFunction<Stream<SnapshotProgress>> value) {
        return of(MetricType.GAUGE, name, DIRECTION, help, (transport, peer, samples) -> {
            for (Direction direction : Direction.values()) {
                Stream<SnapshotProgress> snapshots = peer.status().snapshots().stream()
                        .filter(each -> each.outbound() == (direction == Direction.OUTBOUND));
                samples.add(
                        value.applyAsDouble(snapshots),
                        transport.local(),
                        peer.counts().id(),
                        label(direction));
            }
        });
    }

    private static void retries(Counted transport, Counted.Peer peer, Samples samples) {
        for (Direction direction : Direction.values()) {
            for (RetryReason reason : RetryReason.values()) {
                samples.add(
                        peer.counts().snapshots(direction).retries(reason),
                        transport.local(),
                        peer.counts().id(),
                        label(direction),
                        reason.label());
            }
        }
    }

    private static String label(Direction direction) {
        return direction == Direction.OUTBOUND ? "to" : "from";
    }

    @Override
    public String toString() {
        return type + " " + name + labels;
    }
}
