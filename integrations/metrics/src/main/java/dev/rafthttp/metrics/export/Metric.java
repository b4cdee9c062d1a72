package dev.rafthttp.metrics.export;

import static dev.rafthttp.metrics.export.Metric.Type.COUNTER;
import static dev.rafthttp.metrics.export.Metric.Type.GAUGE;
import static dev.rafthttp.metrics.export.Metric.Type.HISTOGRAM;
import static dev.rafthttp.metrics.export.Metric.Type.UNTYPED;

import java.util.List;

/**
 * The transport metrics documented in docs/reference/metrics.md.
 *
 * <p>etcd's metrics keep their names and labels for compatibility with etcd's dashboards and alerts. Metrics whose
 * names violate the Prometheus {@code _total} suffix convention are exported as untyped.
 */
enum Metric {
    ACTIVE_PEERS(GAUGE, "etcd_network_active_peers", Labels.LOCAL_REMOTE, "1 while the peer is active, otherwise 0"),
    DISCONNECTS(
            COUNTER,
            "etcd_network_disconnected_peers_total",
            Labels.LOCAL_REMOTE,
            "Number of disconnections from the peer"),
    PEER_SENT_BYTES(
            COUNTER,
            "etcd_network_peer_sent_bytes_total",
            Labels.TO,
            "Total size of messages and snapshot data sent to the peer, in bytes"),
    PEER_RECEIVED_BYTES(
            COUNTER,
            "etcd_network_peer_received_bytes_total",
            Labels.FROM,
            "Total size of messages and snapshot data received from the peer, in bytes"),
    SEND_FAILURES(
            COUNTER,
            "etcd_network_peer_sent_failures_total",
            Labels.TO,
            "Number of messages to the peer that were dropped or may not have been delivered"),
    RECEIVE_FAILURES(
            COUNTER,
            "etcd_network_peer_received_failures_total",
            Labels.FROM,
            "Number of messages from the peer that were dropped, plus the number of corrupt streams"),
    PROBE_ROUND_TRIPS(
            HISTOGRAM,
            "etcd_network_peer_round_trip_time_seconds",
            Labels.TO,
            "Round-trip time of peer health probes, in seconds"),
    SNAPSHOTS_SENT(UNTYPED, "etcd_network_snapshot_send_success", Labels.TO, "Number of snapshots sent"),
    SNAPSHOT_SEND_FAILURES(
            UNTYPED, "etcd_network_snapshot_send_failures", Labels.TO, "Number of snapshots that could not be sent"),
    SNAPSHOTS_SENDING(
            UNTYPED,
            "etcd_network_snapshot_send_inflights_total",
            Labels.TO,
            "Number of snapshots currently being sent"),
    SNAPSHOT_SEND_DURATIONS(
            HISTOGRAM,
            "etcd_network_snapshot_send_total_duration_seconds",
            Labels.TO,
            "Time taken to send a snapshot, in seconds"),
    SNAPSHOTS_RECEIVED(UNTYPED, "etcd_network_snapshot_receive_success", Labels.FROM, "Number of snapshots received"),
    SNAPSHOT_RECEIVE_FAILURES(
            UNTYPED,
            "etcd_network_snapshot_receive_failures",
            Labels.FROM,
            "Number of snapshots that could not be received"),
    SNAPSHOTS_RECEIVING(
            UNTYPED,
            "etcd_network_snapshot_receive_inflights_total",
            Labels.FROM,
            "Number of snapshots currently being received"),
    SNAPSHOT_RECEIVE_DURATIONS(
            HISTOGRAM,
            "etcd_network_snapshot_receive_total_duration_seconds",
            Labels.FROM,
            "Time taken to receive a snapshot, in seconds"),
    SENT_MESSAGES(
            COUNTER,
            "rafthttp_sent_messages_total",
            Labels.TYPE,
            "Number of messages written to a stream or POST request"),
    SENT_BYTES(COUNTER, "rafthttp_sent_bytes_total", Labels.TYPE, "Total wire size of sent messages, in bytes"),
    RECEIVED_MESSAGES(
            COUNTER, "rafthttp_received_messages_total", Labels.TYPE, "Number of messages received and passed to Raft"),
    DROPPED_MESSAGES(
            COUNTER, "rafthttp_dropped_messages_total", Labels.DROP, "Number of dropped messages to or from the peer"),
    UNKNOWN_PEER_MESSAGES(
            COUNTER,
            "rafthttp_unknown_peer_messages_total",
            Labels.LOCAL,
            "Number of messages dropped because the recipient is not a known peer"),
    IN_DOUBT_MESSAGES(
            COUNTER,
            "rafthttp_in_doubt_messages_total",
            Labels.LANE,
            "Number of messages sent to the peer that may not have been delivered"),
    COMPACT_FRAMES(
            COUNTER,
            "rafthttp_sent_compact_frames_total",
            Labels.LANE,
            "Number of MsgApps sent in msgappv2's compact frame"),
    FULL_FRAMES(
            COUNTER, "rafthttp_sent_full_frames_total", Labels.LANE, "Number of MsgApps sent in msgappv2's full frame"),
    QUEUED_MESSAGES(GAUGE, "rafthttp_queued_messages", Labels.LANE, "Number of messages waiting to be sent"),
    PROCESS_FAILURES(
            COUNTER,
            "rafthttp_process_failures_total",
            Labels.LANE,
            "Number of received messages that Raft failed to process"),
    CHECKSUM_MISMATCHES(
            COUNTER,
            "rafthttp_checksum_mismatches_total",
            Labels.LANE,
            "Number of checksum mismatches in streams, POST requests and snapshot parts from the peer"),
    STREAM_ATTACHED(
            GAUGE, "rafthttp_stream_attached", Labels.LANE, "1 while a stream to the peer is attached, otherwise 0"),
    STREAM_BATCHED(
            GAUGE,
            "rafthttp_stream_batched",
            Labels.LANE,
            "1 while the stream to the peer is in batch mode, otherwise 0"),
    CLOSED_STREAMS(COUNTER, "rafthttp_closed_streams_total", Labels.LANE, "Number of closed streams to the peer"),
    FAILED_STREAMS(
            COUNTER,
            "rafthttp_failed_streams_total",
            Labels.LANE,
            "Number of streams to the peer that were closed because of a local error"),
    CORRUPT_STREAMS(
            COUNTER,
            "rafthttp_corrupt_streams_total",
            Labels.LANE,
            "Number of streams from the peer that were closed because of an invalid frame"),
    ROUND_TRIPS(
            HISTOGRAM, "rafthttp_round_trip_seconds", Labels.LANE, "Round-trip time of link heartbeats, in seconds"),
    UNREACHABLE_REPORTS(
            COUNTER,
            "rafthttp_unreachable_reports_total",
            Labels.PEER,
            "Number of times the peer was reported to Raft as unreachable"),
    IMPERSONATIONS(
            COUNTER,
            "rafthttp_impersonations_total",
            Labels.PEER,
            "Number of requests rejected for using the peer's ID without a matching certificate"),
    CLOCK_DIFFERENCE(
            GAUGE,
            "rafthttp_clock_difference_seconds",
            Labels.PEER,
            "Peer clock offset at the last probe, in seconds (positive if the peer is ahead, 0 if unknown)"),
    SNAPSHOT_RATE(
            GAUGE,
            "rafthttp_snapshot_bytes_per_second",
            Labels.DIRECTION,
            "Current snapshot transfer rate to or from the peer, in bytes per second"),
    SNAPSHOT_REMAINING(
            GAUGE,
            "rafthttp_snapshot_remaining_seconds",
            Labels.DIRECTION,
            "Estimated time in seconds until all snapshot transfers complete (0 if unknown)"),
    SNAPSHOT_RETRIES(
            COUNTER,
            "rafthttp_snapshot_retries_total",
            Labels.RETRY,
            "Number of snapshot transfers that were interrupted and resumed"),
    CERTIFICATE_EXPIRY(
            GAUGE,
            "rafthttp_certificate_expiry_timestamp_seconds",
            Labels.FILE,
            "Unix time of the earliest expiry among the certificate in the file and its issuers"),
    MEMORY_USED(
            GAUGE,
            "rafthttp_memory_used_bytes",
            Labels.NONE,
            "Memory used by queued and in-flight messages and their buffers"),
    MEMORY_LIMIT(GAUGE, "rafthttp_memory_limit_bytes", Labels.NONE, "Size of the memory budget");

    final Type type;

    /** The exported name, including all suffixes. */
    final String fullName;

    final String help;
    private final Labels labels;

    enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM,
        UNTYPED
    }

    private enum Labels {
        NONE,
        FILE("file"),
        LOCAL_REMOTE("Local", "Remote"),
        TO("To"),
        FROM("From"),
        LOCAL("local"),
        PEER("local", "peer"),
        LANE("local", "peer", "lane"),
        TYPE("local", "peer", "lane", "type"),
        DROP("local", "peer", "direction", "lane", "type", "reason"),
        DIRECTION("local", "peer", "direction"),
        RETRY("local", "peer", "direction", "reason");

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
        private final List<String> names;

        Labels(String... names) {
            this.names = List.of(names);
        }
    }

    Metric(Type type, String fullName, Labels labels, String help) {
        this.type = type;
        this.fullName = fullName;
        this.labels = labels;
        this.help = help;
    }

    List<String> labelNames() {
        return labels.names;
    }

    /** Returns the metric name without the given suffix, which the metrics library appends. */
    String nameWithout(String suffix) {
        return fullName.endsWith(suffix) ? fullName.substring(0, fullName.length() - suffix.length()) : fullName;
    }
}
