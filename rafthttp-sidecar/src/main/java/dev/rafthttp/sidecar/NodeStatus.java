package dev.rafthttp.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.admin.member.SendFailures;
import dev.rafthttp.admin.metrics.Collectors;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.admin.state.SnapshotSpace;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.sidecar.peers.MemberNames;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.session.SessionReports;
import dev.rafthttp.sidecar.session.Sessions;
import dev.rafthttp.transport.JettyRaftTransport;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;

/** Collects the sidecar's status for {@code GET /v1/status} and {@code /metrics}. Thread-safe. */
final class NodeStatus implements AdminApi.Subject {
    private final JettyRaftTransport transport;
    private final Sessions sessions;
    private final Peers peers;
    private final NodeEvents events;
    private final SendFailures failures;
    private final SnapshotSpace snapshotSpace;
    private final Instruments instruments;
    private final MemberNames names;
    private final int maxMessageBytes;

    /**
     * The status document.
     *
     * @param names the names of current and former members
     * @param dropped the number of dropped messages to current and former peers
     * @param rejectedApiRequests rejected API requests, by HTTP status
     * @param rejectedPeerConnections rejected connections on the peer port, by reason
     * @param rejectedPeerRequests rejected requests on the peer port, by HTTP status
     */
    record Document(
            MemberId member,
            Optional<String> name,
            ClusterId cluster,
            Optional<Removal> removed,
            String run,
            int maxMessageBytes,
            List<Problem> problems,
            RaftStatus raft,
            Node node,
            Map<MemberId, String> names,
            long dropped,
            Map<Integer, Long> rejectedApiRequests,
            Map<String, Long> rejectedPeerConnections,
            Map<Integer, Long> rejectedPeerRequests,
            List<MemberId> learners,
            List<MemberId> removedMembers,
            List<PeerDocument> peers) {}

    /** The node's attachment state and message counters. */
    record Node(
            boolean attached,
            int waitingMessages,
            int backpressured,
            long taken,
            long inDoubt,
            long discarded,
            Map<DropReason, Long> dropped,
            Map<String, Long> merged) {}

    NodeStatus(
            JettyRaftTransport transport,
            SessionReports.Parts node,
            NodeEvents events,
            SendFailures failures,
            SnapshotSpace snapshotSpace,
            Instruments instruments,
            MemberNames names,
            int maxMessageBytes) {
        this.transport = transport;
        this.sessions = node.sessions();
        this.peers = node.peers();
        this.events = events;
        this.failures = failures;
        this.snapshotSpace = snapshotSpace;
        this.instruments = instruments;
        this.names = names;
        this.maxMessageBytes = maxMessageBytes;
    }

    @Override
    public Map<String, Executor> threads() {
        return transport.threads();
    }

    @Override
    public ProblemTable.Report nodeProblems() {
        return sessions.problems();
    }

    /**
     * Reports that the sidecar is not ready while no node is attached. The peer port needs no check, because the
     * sidecar binds it before starting the API.
     */
    @Override
    public Optional<String> notReady() {
        return sessions.isAttached() ? Optional.empty() : Optional.of("no node is attached; waiting for a session");
    }

    @Override
    public Map<MemberId, String> names() {
        return names.all();
    }

    @Override
    public Optional<MemberId> named(String name) {
        return peers.named(name);
    }

    @Override
    public Optional<JettyRaftTransport> snapshotSender() {
        return Optional.of(transport);
    }

    @Override
    public List<TlsStatus> peerTls() {
        return List.of(transport.status().tls());
    }

    @Override
    public Object status(Map<Integer, Long> rejectedApiRequests, List<TlsStatus> tls) {
        TransportStatus status = transport.status();
        Node node = node();
        Map<MemberId, String> allNames = names.includingFormer();
        Function<MemberId, String> nameOf = member -> allNames.getOrDefault(member, member.toString());
        RaftStatus observed = instruments.raft().status(nameOf);
        Diagnosis diagnosis = new Diagnosis(nameOf);
        status.removed().ifPresent(diagnosis::removed);
        diagnosis.node(nodeProblems());
        diagnosis.tls(tls);
        failures.addTo(diagnosis);
        snapshotSpace.addTo(diagnosis);
        instruments.extension().endpoints().addTo(diagnosis);
        peers.missing().forEach(diagnosis::missingPeer);
        if (!node.attached()) {
            diagnosis.noNode();
        }
        return new Document(
                status.member(),
                names.find(status.member()),
                status.cluster(),
                status.removed(),
                instruments.events().run(),
                maxMessageBytes,
                diagnosis.problems(observed, List.of(status)),
                observed,
                node,
                allNames,
                failures.droppedMessages(),
                rejectedApiRequests,
                transport.rejectedConnections(),
                transport.rejectedRequests(),
                peers.learners(),
                peers.removed(),
                status.peers().stream()
                        .map(peer -> PeerDocument.of(peer, names.find(peer.id())))
                        .toList());
    }

    @Override
    public List<Collector> metrics() {
        return Stream.concat(nodeMetrics().stream(), snapshotSpace.metrics().stream())
                .toList();
    }

    private List<Collector> nodeMetrics() {
        return List.of(
                Collectors.gauge(
                        "rafthttp_node_attached",
                        "Whether a node is attached (1) or not (0)",
                        () -> sessions.isAttached() ? 1 : 0),
                Collectors.gauge(
                        "rafthttp_node_waiting_messages",
                        "Received messages queued for the node",
                        () -> sessions.status().waiting()),
                Collectors.gauge(
                        "rafthttp_node_backpressured_messages",
                        "Number of received messages blocking a stream or POST request until queue space is available",
                        () -> sessions.status().backpressured()),
                Collectors.counter(
                        "rafthttp_node_taken_messages_total",
                        "Messages delivered to the node",
                        () -> sessions.status().taken()),
                Collectors.counter(
                        "rafthttp_node_in_doubt_messages_total",
                        "Number of messages in flight when the connection to the node was lost",
                        () -> sessions.status().inDoubt()),
                Collectors.counter(
                        "rafthttp_node_discarded_messages_total",
                        "Received messages discarded because the node detached",
                        () -> sessions.status().discarded()),
                Collectors.counter(
                        "rafthttp_node_dropped_messages_total",
                        "Number of outgoing messages dropped before sending, by reason",
                        counter -> events.unsent().forEach((reason, messages) -> counter.add(messages, reason.label())),
                        "reason"),
                Collectors.counter(
                        "rafthttp_node_merged_messages_total",
                        "Number of outgoing messages merged with an earlier one, by type",
                        counter -> sessions.merged().forEach((type, messages) -> counter.add(messages, type)),
                        "type"),
                Collectors.rejectedPeerConnections(transport::rejectedConnections));
    }

    private Node node() {
        Sessions.Status nodeQueue = sessions.status();
        return new Node(
                sessions.isAttached(),
                nodeQueue.waiting(),
                nodeQueue.backpressured(),
                nodeQueue.taken(),
                nodeQueue.inDoubt(),
                nodeQueue.discarded(),
                events.unsent(),
                sessions.merged());
    }
}
