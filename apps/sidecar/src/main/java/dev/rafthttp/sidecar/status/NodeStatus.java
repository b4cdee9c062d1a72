package dev.rafthttp.sidecar.status;

import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.metrics.Collectors;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.sidecar.messages.MemberNames;
import dev.rafthttp.sidecar.messages.NodeAttachment;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.tls.TlsStatus;
import dev.rafthttp.transport.JettyRaftTransport;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Collects the sidecar's status for {@code GET /v1/status} and {@code /metrics}. Thread-safe. */
public final class NodeStatus implements AdminApi.Subject {
    private final JettyRaftTransport transport;
    private final NodeAttachment attachment;
    private final NodeLink link;
    private final Outgoing outgoing;
    private final Instruments instruments;
    private final MemberNames names;
    private final int maxMessageBytes;
    private final Consumer<Diagnosis> sendProblems;

    /**
     * The status document.
     *
     * @param refused rejected API requests, by HTTP status
     * @param refusedConnections rejected connections on the peer port, by reason
     * @param refusedPeerRequests rejected requests on the peer port, by HTTP status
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
            Map<Integer, Long> refused,
            Map<String, Long> refusedConnections,
            Map<Integer, Long> refusedPeerRequests,
            List<PeerDocument> peers) {}

    /** The node's attachment state and message counters. */
    record Node(
            boolean attached,
            int waitingMessages,
            int backpressured,
            long taken,
            long inDoubt,
            long rejected,
            long discarded,
            Map<DropReason, Long> dropped) {}

    public NodeStatus(
            JettyRaftTransport transport,
            NodeAttachment attachment,
            NodeLink link,
            Outgoing outgoing,
            Instruments instruments,
            MemberNames names,
            int maxMessageBytes,
            Consumer<Diagnosis> sendProblems) {
        this.sendProblems = sendProblems;
        this.outgoing = outgoing;
        this.transport = transport;
        this.attachment = attachment;
        this.link = link;
        this.instruments = instruments;
        this.names = names;
        this.maxMessageBytes = maxMessageBytes;
    }

    @Override
    public Map<String, Executor> threads() {
        return transport.threads();
    }

    /**
     * Reports that the sidecar is not ready while no node is attached. The peer port needs no check, because the
     * sidecar binds it before starting the API.
     */
    @Override
    public Optional<String> notReady() {
        return attachment.isAttached()
                ? Optional.empty()
                : Optional.of("no node is attached; waiting for " + link.attachCondition());
    }

    @Override
    public Optional<MemberId> named(String name) {
        return names.named(name);
    }

    @Override
    public Optional<RaftTransport> snapshotSender() {
        return Optional.of(transport);
    }

    @Override
    public List<TlsStatus> peerTls() {
        return List.of(transport.status().tls());
    }

    @Override
    public Object status(Map<Integer, Long> refused, List<TlsStatus> tls) {
        TransportStatus status = transport.status();
        RaftStatus observed = instruments.raft().status();
        Node node = node();
        Diagnosis diagnosis = new Diagnosis(member -> names.find(member).orElseGet(member::toString));
        status.removed().ifPresent(diagnosis::removed);
        sendProblems.accept(diagnosis);
        diagnosis.tls(tls);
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
                refused,
                transport.rejectedConnections(),
                transport.rejectedRequests(),
                status.peers().stream()
                        .map(peer -> PeerDocument.of(peer, names.find(peer.id())))
                        .toList());
    }

    @Override
    public List<Collector> metrics() {
        return List.of(
                Collectors.gauge(
                        "rafthttp_node_attached",
                        "Whether a node is attached (1) or not (0)",
                        () -> attachment.isAttached() ? 1 : 0),
                Collectors.gauge(
                        "rafthttp_node_waiting_messages",
                        "Received messages queued for the node",
                        () -> attachment.status().messages()),
                Collectors.gauge(
                        "rafthttp_node_backpressured_messages",
                        "Number of received messages blocking a stream or POST request until queue space is available",
                        () -> attachment.status().backpressured()),
                Collectors.counter(
                        "rafthttp_node_taken_messages_total",
                        "Messages delivered to the node",
                        () -> attachment.status().taken()),
                Collectors.counter(
                        "rafthttp_node_in_doubt_messages_total",
                        "Number of messages in flight when the connection to the node was lost",
                        () -> attachment.status().inDoubt()),
                Collectors.counter(
                        "rafthttp_node_rejected_messages_total",
                        "Number of messages dropped because a POST request to the node failed",
                        () -> attachment.status().rejected()),
                Collectors.counter(
                        "rafthttp_node_discarded_messages_total",
                        "Received messages discarded because the node detached",
                        () -> attachment.status().discarded()),
                Collectors.counter(
                        "rafthttp_node_dropped_messages_total",
                        "Number of outgoing messages dropped before sending, by reason",
                        counter -> outgoing.unsent()
                                .counts()
                                .forEach((reason, messages) -> counter.add(messages, reason.label())),
                        "reason"),
                Collectors.refusedConnections(transport::rejectedConnections));
    }

    private Node node() {
        NodeAttachment.Status waiting = attachment.status();
        return new Node(
                attachment.isAttached(),
                waiting.messages(),
                waiting.backpressured(),
                waiting.taken(),
                waiting.inDoubt(),
                waiting.rejected(),
                waiting.discarded(),
                outgoing.unsent().counts());
    }
}
