package dev.rafthttp.metrics.export;

import static io.prometheus.metrics.model.registry.MetricType.COUNTER;
import static io.prometheus.metrics.model.registry.MetricType.GAUGE;
import static io.prometheus.metrics.model.registry.MetricType.HISTOGRAM;
import static io.prometheus.metrics.model.registry.MetricType.UNKNOWN;

import io.prometheus.metrics.model.registry.MetricType;
import java.util.List;

/**
 * The transport metrics documented in docs/reference/metrics.md.
 *
 * <p>etcd's metrics keep their names and labels for compatibility with etcd's dashboards and alerts. Metrics whose
 * names violate the Prometheus {@code _total} suffix convention are exported as untyped.
 */
enum Metric {
    ACTIVE_PEERS(GAUGE, "etcd_network_active_peers", Labels.LOCAL_REMOTE, "1 while the peer is active, otherwise 0"),
    DISCONNECTS(COUNTER, "etcd_network_disconnected_peers_total", Labels.LOCAL_REMOTE, "Disconnections from the peer"),
    PEER_SENT_BYTES(
            COUNTER,
            "etcd_network_peer_sent_bytes_total",
            Labels.TO,
            "Bytes of messages and snapshot data sent to the peer"),
    PEER_RECEIVED_BYTES(
            COUNTER,
            "etcd_network_peer_received_bytes_total",
            Labels.FROM,
            "Bytes of messages and snapshot data received from the peer"),
    SEND_FAILURES(
            COUNTER,
            "etcd_network_peer_sent_failures_total",
            Labels.TO,
            "Messages to the peer that were dropped or are in doubt"),
    RECEIVE_FAILURES(
            COUNTER,
            "etcd_network_peer_received_failures_total",
            Labels.FROM,
            "Messages from the peer that were dropped, and corrupt streams"),
    PROBE_ROUND_TRIPS(HISTOGRAM, "etcd_network_peer_round_trip_time_seconds", Labels.TO, "Round-trip time of probes"),
    SNAPSHOTS_SENT(UNKNOWN, "etcd_network_snapshot_send_success", Labels.TO, "Snapshots sent"),
    SNAPSHOT_SEND_FAILURES(
            UNKNOWN, "etcd_network_snapshot_send_failures", Labels.TO, "Snapshots that could not be sent"),
    SNAPSHOTS_SENDING(UNKNOWN, "etcd_network_snapshot_send_inflights_total", Labels.TO, "Snapshots being sent"),
    SNAPSHOT_SEND_DURATIONS(
            HISTOGRAM, "etcd_network_snapshot_send_total_duration_seconds", Labels.TO, "Time to send a snapshot"),
    SNAPSHOTS_RECEIVED(UNKNOWN, "etcd_network_snapshot_receive_success", Labels.FROM, "Snapshots received"),
    SNAPSHOT_RECEIVE_FAILURES(
            UNKNOWN, "etcd_network_snapshot_receive_failures", Labels.FROM, "Snapshots that could not be received"),
    SNAPSHOTS_RECEIVING(
            UNKNOWN, "etcd_network_snapshot_receive_inflights_total", Labels.FROM, "Snapshots being received"),
    SNAPSHOT_RECEIVE_DURATIONS(
            HISTOGRAM,
            "etcd_network_snapshot_receive_total_duration_seconds",
            Labels.FROM,
            "Time to receive a snapshot"),
    SENT_MESSAGES(COUNTER, "rafthttp_sent_messages_total", Labels.TYPE, "Messages written to a stream or post"),
    SENT_BYTES(COUNTER, "rafthttp_sent_bytes_total", Labels.TYPE, "Size of the sent messages on the wire"),
    RECEIVED_MESSAGES(COUNTER, "rafthttp_received_messages_total", Labels.TYPE, "Messages received and passed to Raft"),
    DROPPED_MESSAGES(
            COUNTER,
            "rafthttp_dropped_messages_total",
            Labels.DROP,
            "Messages to or from the peer (`direction`) that were dropped"),
    UNKNOWN_PEER_MESSAGES(
            COUNTER,
            "rafthttp_unknown_peer_messages_total",
            Labels.LOCAL,
            "Messages dropped because the recipient is not a known peer"),
    IN_DOUBT_MESSAGES(
            COUNTER,
            "rafthttp_in_doubt_messages_total",
            Labels.LANE,
            "Messages that may or may not have reached the peer"),
    QUEUED_MESSAGES(GAUGE, "rafthttp_queued_messages", Labels.LANE, "Messages waiting to be sent"),
    PROCESS_FAILURES(
            COUNTER, "rafthttp_process_failures_total", Labels.LANE, "Received messages that Raft failed to process"),
    CHECKSUM_MISMATCHES(
            COUNTER,
            "rafthttp_checksum_mismatches_total",
            Labels.LANE,
            "Streams, posts and snapshot parts from the peer that were corrupted in transit"),
    STREAM_ATTACHED(
            GAUGE, "rafthttp_stream_attached", Labels.LANE, "1 while a stream to the peer is attached, otherwise 0"),
    STREAM_BATCHED(
            GAUGE,
            "rafthttp_stream_batched",
            Labels.LANE,
            "1 while the stream to the peer is in batch mode, otherwise 0"),
    CLOSED_STREAMS(COUNTER, "rafthttp_closed_streams_total", Labels.LANE, "Streams to the peer that closed"),
    FAILED_STREAMS(
            COUNTER,
            "rafthttp_failed_streams_total",
            Labels.LANE,
            "Streams to the peer that closed because of a local error"),
    CORRUPT_STREAMS(
            COUNTER,
            "rafthttp_corrupt_streams_total",
            Labels.LANE,
            "Streams from the peer that closed because of an invalid frame"),
    ROUND_TRIPS(HISTOGRAM, "rafthttp_round_trip_seconds", Labels.LANE, "Round-trip time of link heartbeats"),
    UNREACHABLE_REPORTS(
            COUNTER, "rafthttp_unreachable_reports_total", Labels.PEER, "Reports to Raft that the peer is unreachable"),
    PEER_SLOW(
            GAUGE,
            "rafthttp_peer_slow",
            Labels.PEER,
            "1 while messages to the peer take longer than usual, otherwise 0"),
    IMPERSONATIONS(
            COUNTER,
            "rafthttp_impersonations_total",
            Labels.PEER,
            "Requests rejected for using the peer's ID without its certificate"),
    CLOCK_DIFFERENCE(
            GAUGE,
            "rafthttp_clock_difference_seconds",
            Labels.PEER,
            "Peer clock offset at the last probe, positive if ahead; 0 if unknown"),
    SNAPSHOT_RATE(
            GAUGE,
            "rafthttp_snapshot_bytes_per_second",
            Labels.DIRECTION,
            "Current rate of snapshot transfers to or from the peer (`direction`)"),
    SNAPSHOT_REMAINING(
            GAUGE,
            "rafthttp_snapshot_remaining_seconds",
            Labels.DIRECTION,
            "Estimated time until all snapshot transfers complete; 0 if unknown"),
    SNAPSHOT_RETRIES(
            COUNTER,
            "rafthttp_snapshot_retries_total",
            Labels.RETRY,
            "Snapshot transfers that were interrupted and resumed");

    final MetricType type;

    /** The exported name, including all suffixes. */
    final String fullName;

    final String help;
    private final Labels labels;

    private enum Labels {
        LOCAL_REMOTE("Local,Remote"),
        TO("To"),
        FROM("From"),
        LOCAL("local"),
        PEER("local,peer"),
        LANE("local,peer,lane"),
        TYPE("local,peer,lane,type"),
        DROP("local,peer,direction,lane,type,reason"),
        DIRECTION("local,peer,direction"),
        RETRY("local,peer,direction,reason");

        private final String names;

        Labels(String names) {
            this.names = names;
        }
    }

    Metric(MetricType type, String fullName, Labels labels, String help) {
        this.type = type;
        this.fullName = fullName;
        this.labels = labels;
        this.help = help;
    }

    List<String> labelNames() {
        return List.of(labels.names.split(",", -1));
    }

    /** Returns the metric name without the given suffix, which the metrics library appends. */
    String nameWithout(String suffix) {
        return fullName.endsWith(suffix) ? fullName.substring(0, fullName.length() - suffix.length()) : fullName;
    }
}
