package dev.rafthttp.dashboard;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.member.SendFailures;
import dev.rafthttp.admin.metrics.Collectors;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.internal.server.TransportInternals;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Collects an embedded transport's status for {@code GET /v1/status} and {@code /metrics}. Thread-safe. */
record MemberStatus(TransportInternals transport, Instruments instruments, SendFailures failures)
        implements AdminApi.Subject {
    /** The fields of a sidecar's status that do not describe its node. */
    record Document(
            MemberId member,
            ClusterId cluster,
            String form,
            Optional<Removal> removed,
            String run,
            int maxMessageBytes,
            List<Problem> problems,
            RaftStatus raft,
            long dropped,
            Map<Integer, Long> rejectedApiRequests,
            Map<String, Long> rejectedPeerConnections,
            Map<Integer, Long> rejectedPeerRequests,
            List<PeerDocument> peers) {}

    @Override
    public Object status(Map<Integer, Long> rejected, List<TlsStatus> tls) {
        TransportStatus status = transport.status();
        RaftStatus raft = instruments.raft().status();
        Diagnosis diagnosis = new Diagnosis(MemberId::toString, ApiHost.APPLICATION);
        status.removed().ifPresent(diagnosis::removed);
        diagnosis.node(nodeProblems());
        diagnosis.tls(tls);
        failures.addTo(diagnosis);
        return new Document(
                status.member(),
                status.cluster(),
                "library",
                status.removed(),
                instruments.events().run(),
                status.memory().maxMessageBytes(),
                diagnosis.problems(raft, List.of(status)),
                raft,
                failures.droppedMessages(),
                rejected,
                transport.rejectedConnections(),
                transport.rejectedRequests(),
                status.peers().stream()
                        .map(peer -> PeerDocument.of(peer, Optional.empty()))
                        .toList());
    }

    @Override
    public ProblemTable.Report nodeProblems() {
        return ProblemTable.of(transport).report();
    }

    @Override
    public List<TlsStatus> peerTls() {
        return List.of(transport.status().tls());
    }

    @Override
    public List<Collector> metrics() {
        return List.of(Collectors.rejectedPeerConnections(transport::rejectedConnections));
    }

    @Override
    public Map<String, Executor> threads() {
        return transport.threads();
    }

    @Override
    public Map<MemberId, String> names() {
        return Map.of();
    }

    @Override
    public Optional<MemberId> named(String name) {
        return Optional.empty();
    }
}
