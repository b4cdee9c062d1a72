package dev.rafthttp.sidecar.status;

import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.RemovalStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.sidecar.messages.MemberNames;
import dev.rafthttp.sidecar.messages.NodeInbox;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.Outgoing;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Collects the status of all parts of a sidecar for {@code GET /v1/status}. Any thread. */
public final class NodeStatus {
    private final RaftTransport transport;
    private final NodeInbox inbox;
    private final NodeLink link;
    private final Outgoing outgoing;
    private final RaftObserver raft;
    private final EventLog events;
    private final MemberNames names;
    private final Supplier<? extends Map<String, Long>> refusedConnections;
    private final Supplier<? extends Map<Integer, Long>> refusedPeerRequests;

    /**
     * The document.
     *
     * @param refused how many requests to the API were refused, by HTTP status
     * @param refusedConnections how many connections of peers and unauthenticated clients were closed, by reason
     * @param refusedPeerRequests how many of their requests were refused, by HTTP status
     */
    record Document(
            MemberId member,
            Optional<String> name,
            ClusterId cluster,
            Optional<RemovalStatus> removed,
            String run,
            List<Problem> problems,
            RaftStatus raft,
            Node node,
            Map<Integer, Long> refused,
            Map<String, Long> refusedConnections,
            Map<Integer, Long> refusedPeerRequests,
            List<PeerDocument> peers) {}

    /** The part of the document about the node, and about the messages to and from it. */
    record Node(
            boolean attached,
            int waitingMessages,
            long waitingBytes,
            int backpressured,
            long taken,
            long inDoubt,
            long rejected,
            Map<DropReason, Long> dropped) {}

    /**
     * @param events the events of this run
     * @param names the names of members
     * @param refusedConnections asked each time
     * @param refusedPeerRequests asked each time
     */
    public NodeStatus(
            RaftTransport transport,
            NodeInbox inbox,
            NodeLink link,
            Outgoing outgoing,
            RaftObserver raft,
            EventLog events,
            MemberNames names,
            Supplier<? extends Map<String, Long>> refusedConnections,
            Supplier<? extends Map<Integer, Long>> refusedPeerRequests) {
        this.refusedConnections = refusedConnections;
        this.refusedPeerRequests = refusedPeerRequests;
        this.outgoing = outgoing;
        this.transport = transport;
        this.inbox = inbox;
        this.link = link;
        this.raft = raft;
        this.events = events;
        this.names = names;
    }

    /**
     * The whole status, as a document.
     *
     * @param refused how many requests to the API were refused, by HTTP status
     */
    public Object whole(Map<Integer, Long> refused) {
        TransportStatus status = transport.status();
        RaftStatus observed = raft.status();
        Node node = node();
        Diagnosis diagnosis = new Diagnosis(member -> names.find(member).orElseGet(member::toString));
        status.removed().ifPresent(diagnosis::removed);
        if (!node.attached()) {
            diagnosis.noNode();
        }
        return new Document(
                status.member(),
                names.find(status.member()),
                status.cluster(),
                status.removed(),
                events.run(),
                diagnosis.problems(observed, List.of(status)),
                observed,
                node,
                refused,
                refusedConnections.get(),
                refusedPeerRequests.get(),
                status.peers().stream()
                        .map(peer -> PeerDocument.of(peer, names.find(peer.id())))
                        .toList());
    }

    private Node node() {
        NodeInbox.Status waiting = inbox.status();
        return new Node(
                link.isAttached(),
                waiting.messages(),
                waiting.bytes(),
                waiting.backpressured(),
                waiting.taken(),
                waiting.inDoubt(),
                waiting.rejected(),
                outgoing.unsent().counts());
    }
}
