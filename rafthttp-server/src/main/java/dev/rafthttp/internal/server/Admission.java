package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.log.LogText.quoted;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.server.AdmittedStream.NewStream;
import dev.rafthttp.internal.server.AdmittedStream.NextBatch;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.raftpb.Message;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Decides whether a request is served. Each kind of request has one method here, which lists its checks. The
 * servlets have no other way to obtain a {@link Peer}, so they cannot skip one. Thread-safe.
 *
 * <p>WIRE: a sender acts on the first check that fails, so the order of the checks is part of the protocol. Those that
 * etcd also makes are in the order of its handlers.
 */
final class Admission {
    private final TransportConfig config;
    private final CertificateGuard certificates;
    private final ClusterGuard cluster;
    private final Senders senders;
    private final ReplayGuard replays;

    Admission(PeerEnvironment environment, PeerRegistry registry, CertificateGuard certificates) {
        this.config = environment.config();
        this.certificates = certificates;
        this.cluster = new ClusterGuard(environment, registry, certificates);
        this.senders = new Senders(environment, registry, certificates);
        this.replays = new ReplayGuard(config.memberId(), environment.node(), registry, senders);
    }

    /** Admits a request under {@code /raft/stream}. */
    AdmittedStream admitStream(HttpServletRequest request, HttpServletResponse response) throws RejectedException {
        Attachment attachment = replays.bind(request, response);
        checkMethod(request, response, List.of(StreamPath.allowedMethod(request)));
        ServerVersion version = cluster.check(request);
        StreamPath path = StreamPath.parse(request);
        Peer peer = senders.ofStream(path.from(), path.dialect(), request);
        checkConnectionLimit(peer, request);
        checkDialect(peer, path.dialect());
        checkNotEncoded(request);
        if (path.dialect() == Dialect.PUSH) {
            checkReceiving(attachment);
            replays.checkIncarnation(attachment, request);
        }
        if (!path.isBatch()) {
            return claimLane(new NewStream(peer, path.type(), attachment, version, null), request);
        }

        BatchPost.Headers batch = BatchPost.Headers.of(request);
        Optional<BatchReceiver> stream = peer.streams().batches(path.type(), batch.id());
        if (stream.isPresent()) {
            // The stream recognizes a repeated batch by its offset.
            return new NextBatch(peer, stream.get(), batch);
        }
        if (batch.position() != Batch.Position.FIRST) {
            throw new RejectedException(RejectionReason.UNKNOWN_STREAM, "unknown or replaced stream " + batch.id());
        }
        return claimLane(new NewStream(peer, path.type(), attachment, version, batch.id()), request);
    }

    /** Checks that a new stream may replace the current one of its lane. */
    private NewStream claimLane(NewStream stream, HttpServletRequest request) throws RejectedException {
        replays.checkNotRepeated(request);
        senders.claimStream(stream.peer(), stream.type(), request);
        return stream;
    }

    /** Records where a stream came from. Call after all checks, so that a rejected request cannot redirect our dials. */
    void recordSource(NewStream stream, HttpServletRequest request) {
        senders.recordSource(stream.peer(), request);
    }

    /** Admits the headers of {@code POST /raft} or {@code POST /raft/snapshot}. */
    AdmittedPost admitPost(HttpServletRequest request, HttpServletResponse response) throws RejectedException {
        Attachment attachment = replays.bind(request, response);
        checkMethod(request, response, List.of("POST"));
        response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
        // These checks come first, because any other rejection tells the sender that no copy is ever delivered.
        replays.checkIncarnation(attachment, request);
        replays.checkNotRepeated(request);
        cluster.check(request);
        Optional<Peer> sender = senders.ofPost(request);
        if (sender.isPresent()) {
            checkConnectionLimit(sender.get(), request);
            checkReceiving(attachment);
        }
        checkNotEncoded(request);
        // The memory counts toward the sender's own quota only if a certificate proves its ID.
        Quota quota = sender.isPresent() && certificates.identifiesMembers()
                ? sender.get().posts().quota()
                : config.memory().unauthenticatedRequests();
        return new AdmittedPost(attachment, sender, quota);
    }

    /** Admits the message in the body of {@code POST /raft}, and returns its sender. */
    Peer admitMessage(AdmittedPost post, Message m, HttpServletRequest request) throws RejectedException {
        Peer sender = senders.ofMessage(m, post.sender(), request);
        Negotiation.checkChecksums(config, sender, new UploadHeaders(request::getHeader).hasChecksum());
        rejectIfInvalid(m, sender.posts().check(m));
        return sender;
    }

    /** Admits the message that precedes the data of {@code POST /raft/snapshot}, and returns its sender. */
    Peer admitSnapshot(AdmittedPost post, Message m, HttpServletRequest request) throws RejectedException {
        Peer sender = checkSnapshot(post, m, request);
        checkReceiving(post.attachment());
        return sender;
    }

    /** Validates a snapshot's message and sender, and returns the sender. Call again when the data has been read. */
    Peer checkSnapshot(AdmittedPost post, Message m, HttpServletRequest request) throws RejectedException {
        Peer sender = senders.ofMessage(m, post.sender(), request);
        rejectIfInvalid(m, sender.posts().checkSnapshot(Envelope.NO_GROUP, m));
        return sender;
    }

    /**
     * Admits a request under {@code /raft/snapshot/uploads}.
     *
     * @param hasReceiver whether a snapshot receiver is configured. If not, every request is rejected
     */
    AdmittedUpload admitUpload(HttpServletRequest request, HttpServletResponse response, boolean hasReceiver)
            throws RejectedException {
        Attachment attachment = replays.bind(request, response);
        replays.checkNotRepeated(request);
        if (!hasReceiver) {
            throw new RejectedException(RejectionReason.NOT_FOUND, "no snapshot receiver is configured");
        }
        String id = Objects.requireNonNullElse(request.getPathInfo(), "/").substring(1);
        checkMethod(request, response, id.isEmpty() ? List.of("POST") : List.of("PATCH", "DELETE"));
        cluster.check(request);
        Peer sender = senders.ofUpload(request);
        checkConnectionLimit(sender, request);
        if (id.isEmpty()) {
            checkReceiving(attachment);
        }
        checkNotEncoded(request);
        // Unlike for a post, a per-peer quota applies even if no certificate proves the sender's ID.
        Quota quota = certificates.identifiesMembers()
                ? sender.posts().quota()
                : sender.posts().unauthenticatedQuota();
        return new AdmittedUpload(sender, id, quota);
    }

    /** Admits a read-only request, such as a probe, which may be anonymous. */
    void admitQuery(HttpServletRequest request) throws RejectedException {
        senders.checkClaimedId(request);
    }

    private static void checkMethod(HttpServletRequest request, HttpServletResponse response, List<String> allowed)
            throws RejectedException {
        if (!allowed.contains(request.getMethod())) {
            String methods = String.join(", ", allowed);
            response.setHeader("Allow", methods);
            throw new RejectedException(RejectionReason.METHOD_NOT_ALLOWED, "allowed methods: " + methods);
        }
    }

    /** Assigns the connection to the peer, or rejects the request if the peer is at its connection limit. */
    private static void checkConnectionLimit(Peer peer, HttpServletRequest request) throws RejectedException {
        if (!ConnectionLimiter.admit(peer.id(), Exchanges.metaData(request))) {
            throw new RejectedException(
                    RejectionReason.TOO_MANY_CONNECTIONS,
                    "member " + peer.id() + " has reached the limit of connections per member");
        }
    }

    /**
     * Rejects a stream whose dialect differs from the peer's configured dialect. Without this check, any client that
     * knows a member's ID could open a pull stream and read the messages addressed to that member.
     */
    private static void checkDialect(Peer peer, Dialect requested) throws RejectedException {
        if (peer.dialect() != requested) {
            throw new RejectedException(RejectionReason.DIALECT_MISMATCH, Protocol.dialectMismatch(peer.dialect()));
        }
    }

    /** Rejects a request with a Content-Encoding other than identity. */
    static void checkNotEncoded(HttpServletRequest request) throws RejectedException {
        for (String encoding : Collections.list(request.getHeaders("Content-Encoding"))) {
            if (!encoding.strip().equalsIgnoreCase("identity")) {
                String reason = "Content-Encoding " + quoted(encoding) + " is not supported";
                throw RejectedException.explained(RejectionReason.BODY_ENCODED, reason);
            }
        }
    }

    /** Rejects a request that carries messages if no Raft node is attached to receive them. */
    private static void checkReceiving(Attachment attachment) throws RejectedException {
        if (!attachment.isAttached()) {
            throw new RejectedException(RejectionReason.NO_NODE, "no Raft node is attached");
        }
    }

    private void rejectIfInvalid(Message m, Optional<DropReason> violation) throws RejectedException {
        if (violation.isPresent()) {
            DropReason reason = violation.get();
            throw new RejectedException(
                    RejectionReason.of(reason),
                    "invalid " + LogText.type(m) + " (from " + Long.toHexString(m.getFrom()) + ", to "
                            + Long.toHexString(m.getTo()) + ", local member " + config.memberId() + "): "
                            + reason.label());
        }
    }
}
