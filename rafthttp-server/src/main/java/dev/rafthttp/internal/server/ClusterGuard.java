package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.util.LogText.quoted;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.http.ClientTrust;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.internal.peer.common.LocalNode.Recipient;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.RequestHistory;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.peer.receive.StreamOrigin;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RemovalCheck;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Validates the headers of incoming requests and the messages in posts. The checks and their order match etcd's {@code
 * checkClusterCompatibilityFromHeader} and its handlers. Thread-safe.
 */
final class ClusterGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterGuard.class);

    /** Maximum logged length of an untrusted value. */
    private static final int MAX_LOGGED_CHARS = 64;

    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final RemovalCheck removed;
    private final PeerRegistry registry;

    /** Maps client certificates to members. */
    private final MemberBinding binding;

    private final ClientTrust trust;
    private final RequestHistory history;

    private final RateLimitedLogger log;

    ClusterGuard(PeerEnvironment environment, PeerRegistry registry, ClientTrust trust) {
        this.trust = trust;
        this.environment = environment;
        this.config = environment.config();
        this.removed = new RemovalCheck(environment.callback());
        this.registry = registry;
        this.history = new RequestHistory(() -> registry.all().size());
        this.binding = config.tls()
                .filter(PeerTls::clientCertAuth)
                .map(PeerTls::binding)
                .orElse(MemberBinding.NONE);
        this.log = new RateLimitedLogger(ClusterGuard.class, environment.scheduler()::nanoTime);
    }

    /**
     * Rejects a sender that is untrusted, belongs to another cluster, or has an incompatible version. Runs before all
     * other checks.
     *
     * @return the sender's version
     */
    ServerVersion checkCluster(HttpServletRequest request) throws RejectedException {
        if (!registry.isRunning()) {
            throw new RejectedException(RejectionReason.NOT_RUNNING, "transport is not running");
        }
        checkTrusted(request);
        ServerVersion peerVersion = version(request, Protocol.SERVER_VERSION);
        ServerVersion peerMinimum = version(request, Protocol.MIN_CLUSTER_VERSION);
        ServerVersion localVersion = environment.announcedVersion();
        if (peerVersion.isBefore(ServerVersion.MIN_CLUSTER)) {
            throw incompatible(
                    "peer version " + peerVersion + " is below the local minimum " + ServerVersion.MIN_CLUSTER);
        }
        if (localVersion.isBefore(peerMinimum)) {
            throw incompatible("local version " + localVersion + " is below the peer's minimum " + peerMinimum);
        }
        if (!RejectionReason.isFromMember(config.clusterId(), request::getHeader)) {
            throw new RejectedException(
                    RejectionReason.CLUSTER_ID_MISMATCH,
                    "cluster ID " + quoted(request.getHeader(Protocol.CLUSTER_ID)) + " does not match local cluster "
                            + config.clusterId());
        }
        return peerVersion;
    }

    private static ServerVersion version(HttpServletRequest request, String header) throws RejectedException {
        try {
            return ServerVersion.ofHeader(request.getHeader(header));
        } catch (IllegalArgumentException malformed) {
            // WIRE: etcd panics on a malformed version and drops the connection.
            throw incompatible(
                    "invalid " + header + " " + quoted(request.getHeader(header)) + ": expected major.minor.patch");
        }
    }

    private static RejectedException incompatible(String reason) {
        return new RejectedException(RejectionReason.INCOMPATIBLE_VERSION, reason);
    }

    private void checkTrusted(HttpServletRequest request) throws RejectedException {
        Optional<String> untrusted = trust.rejectionReason(Exchanges.metaData(request));
        if (untrusted.isPresent()) {
            throw new RejectedException(RejectionReason.CERTIFICATE_NOT_TRUSTED, untrusted.get());
        }
    }

    static void checkMethod(HttpServletRequest request, HttpServletResponse response, List<String> allowed)
            throws RejectedException {
        if (!allowed.contains(request.getMethod())) {
            String methods = String.join(", ", allowed);
            response.setHeader("Allow", methods);
            throw new RejectedException(RejectionReason.METHOD_NOT_ALLOWED, "allowed methods: " + methods);
        }
    }

    /** Rejects a request with a Content-Encoding other than identity. */
    static void checkNotEncoded(HttpServletRequest request) throws RejectedException {
        for (String encoding : Collections.list(request.getHeaders("Content-Encoding"))) {
            if (!encoding.strip().equalsIgnoreCase("identity")) {
                String reason = "Content-Encoding " + quoted(encoding) + " is not supported";
                throw new RejectedException(RejectionReason.BODY_ENCODED, reason, reason);
            }
        }
    }

    /**
     * Returns the sender of a stream request. Rejects the request if the sender is neither a peer nor accepted as a
     * remote, presents another member's certificate, or addresses another member.
     *
     * @param from the sender's ID, taken from the path or a header depending on the dialect
     */
    Peer streamSender(@Nullable String from, Dialect dialect, HttpServletRequest request) throws RejectedException {
        MemberId id = senderId(from);
        if (removed.test(id)) {
            throw new RejectedException(RejectionReason.REMOVED_MEMBER, "member " + id + " has been removed");
        }
        if (config.memberId().toString().equals(request.getHeader(Protocol.RAFT_TO))) {
            registerRemote(id, Optional.of(dialect), request);
        }
        Peer peer = knownSender(id, request);
        checkAddressedHere(request);
        if (dialect == Dialect.PUSH && peer.dialect() == Dialect.PUSH) {
            registry.advertised(peer, advertisedUrls(id, request));
        }
        return peer;
    }

    private void checkAddressedHere(HttpServletRequest request) throws RejectedException {
        String to = request.getHeader(Protocol.RAFT_TO);
        if (!config.memberId().toString().equals(to)) {
            throw new RejectedException(
                    RejectionReason.TO_FIELD_MISMATCH,
                    "recipient " + quoted(to) + " is not the local member " + config.memberId());
        }
    }

    /** Returns the sender of an upload. Unlike {@link #postSender}, this requires the sender and recipient headers. */
    Peer uploadSender(HttpServletRequest request) throws RejectedException {
        Peer peer = postSender(request)
                .orElseThrow(() -> new RejectedException(RejectionReason.INVALID_FROM, "missing sender ID"));
        checkAddressedHere(request);
        return peer;
    }

    private static MemberId senderId(@Nullable String hex) throws RejectedException {
        return parse(hex)
                .orElseThrow(
                        () -> new RejectedException(RejectionReason.INVALID_FROM, "invalid sender ID " + quoted(hex)));
    }

    private Peer knownSender(MemberId id, HttpServletRequest request) throws RejectedException {
        Peer peer = registry.find(id)
                .orElseThrow(() -> new RejectedException(RejectionReason.SENDER_NOT_FOUND, "unknown peer " + id));
        checkCertificate(id, peer.urls().urls(), request);
        peer.identity().requested(Incarnation.of(request::getHeader));
        return peer;
    }

    /** Rejects a sender that is untrusted, or that claims a peer's ID without that peer's certificate. */
    void checkClaimedId(HttpServletRequest request) throws RejectedException {
        checkTrusted(request);
        Optional<Peer> peer = parse(request.getHeader(Protocol.SERVER_FROM)).flatMap(registry::find);
        if (peer.isPresent()) {
            checkCertificate(peer.get().id(), peer.get().urls().urls(), request);
        }
    }

    /**
     * Returns the sender ID from the request headers, provided that the cluster ID matches and the client certificate
     * is acceptable for that sender. The returned member may be unknown or removed.
     */
    private Optional<MemberId> authenticate(HttpServletRequest request) {
        ConnectionMetaData connection = Exchanges.metaData(request);
        if (!RejectionReason.isFromMember(config.clusterId(), request::getHeader)
                || trust.rejectionReason(connection).isPresent()) {
            return Optional.empty();
        }
        return parse(request.getHeader(Protocol.SERVER_FROM))
                .filter(id -> registry.find(id)
                        .flatMap(peer -> mismatch(id, peer.urls().urls(), ClientTrust.chainOf(connection)))
                        .isEmpty());
    }

    /**
     * Binds a request to the Raft node that is attached now, and states that node's incarnation in the response. Call
     * once, when the request begins.
     */
    Recipient bind(HttpServletRequest request, HttpServletResponse response) {
        Recipient recipient = environment.node().recipient();
        // WIRE: etcd receives only etcd's headers.
        if (request.getHeader(Protocol.INCARNATION) != null
                && authenticate(request).isPresent()) {
            response.setHeader(Protocol.INCARNATION, recipient.incarnation().toString());
        }
        return recipient;
    }

    /** Rejects a request that is addressed to another incarnation, which may have accepted a copy of it. */
    static void checkIncarnation(Recipient recipient, HttpServletRequest request) throws RejectedException {
        String addressee = request.getHeader(Protocol.TO_INCARNATION);
        if (addressee != null && !addressee.equals(recipient.incarnation().toString())) {
            throw outcomeUnknown("request was sent to a previous incarnation of this member");
        }
    }

    /** Records the sequence number of an authenticated request, and rejects the request if it is a repeat. */
    void checkNotRepeated(HttpServletRequest request) throws RejectedException {
        RequestId id = RequestId.of(request::getHeader);
        if (id != null
                && !authenticate(request).map(sender -> history.add(sender, id)).orElse(true)) {
            throw outcomeUnknown("duplicate request");
        }
    }

    private static RejectedException outcomeUnknown(String reason) {
        return new RejectedException(RejectionReason.OUTCOME_UNKNOWN, reason, reason);
    }

    /** Rejects a sender whose certificate does not match its member ID. */
    private void checkCertificate(MemberId id, List<URI> urls, HttpServletRequest request) throws RejectedException {
        Optional<String> reason = mismatch(id, urls, ClientTrust.chainOf(Exchanges.metaData(request)));
        if (reason.isPresent()) {
            registry.find(id).ifPresent(peer -> peer.stats().impersonated());
            // Omit the expected names from the response, because on a relay they would reveal the next hops to the
            // client.
            throw new RejectedException(
                    RejectionReason.CERTIFICATE_MISMATCH, reason.get(), "not valid for member " + id);
        }
    }

    private Optional<String> mismatch(MemberId id, List<URI> urls, X509Certificate[] chain) {
        if (binding.templates().isEmpty()) {
            return Optional.empty();
        }
        return chain.length == 0 ? Optional.of("no client certificate") : binding.rejectionReason(chain[0], id, urls);
    }

    /**
     * Closes an accepted stream as soon as its certificate is no longer trusted or no longer matches the peer.
     *
     * @param completed completes when the request ends
     */
    void closeWhenUntrusted(
            Peer peer, ConnectionMetaData connection, CompletionStage<Void> completed, Consumer<Throwable> close) {
        X509Certificate[] chain = ClientTrust.chainOf(connection);
        if (chain.length > 0) {
            completed.thenRun(peer.identity().watchCertificate(() -> trust.rejectionReason(connection)
                            .or(() -> mismatch(peer.id(), peer.urls().urls(), chain))
                            .ifPresent(reason -> close.accept(new PeerUnreachableException(reason)))));
        }
    }

    /** Assigns the connection to the peer, or rejects the request if the peer is at its connection limit. */
    void checkConnectionLimit(Peer peer, HttpServletRequest request) throws RejectedException {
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
    static void checkDialect(Peer peer, Dialect requested) throws RejectedException {
        if (peer.dialect() != requested) {
            throw new RejectedException(
                    RejectionReason.DIALECT_MISMATCH,
                    "request uses the " + requested.label() + " dialect, but member " + peer.id()
                            + " is configured for " + peer.dialect().label());
        }
    }

    /** Rejects a request that carries messages if no Raft node is attached to receive them. */
    static void checkReceiving(Recipient recipient) throws RejectedException {
        if (!recipient.isAttached()) {
            throw new RejectedException(RejectionReason.NO_NODE, "no Raft node is attached");
        }
    }

    /** Rejects a stream or post that lacks required checksums. Peers that use etcd's dialect are exempt. */
    void checkChecksums(Peer peer, boolean hasChecksums) throws RejectedException {
        if (!hasChecksums && config.checksums() == Checksums.ON && peer.dialect() == Dialect.PUSH) {
            throw new RejectedException(
                    RejectionReason.CHECKSUMS_REQUIRED, "request does not include the required checksums");
        }
    }

    /** Rejects the request if another process with the same member ID already has streams open. */
    void checkNotDuplicate(Peer peer, StreamType type, HttpServletRequest request) throws RejectedException {
        StreamOrigin origin = origin(request);
        rejectIfDuplicate(peer, origin, peer.identity().claimStream(type, origin));
    }

    private static StreamOrigin origin(HttpServletRequest request) {
        return new StreamOrigin(
                request.getRemoteAddr(),
                request.getRemotePort(),
                LogText.shortened(Objects.toString(request.getHeader(Protocol.PEER_URLS), ""), MAX_LOGGED_CHARS),
                Incarnation.of(request::getHeader));
    }

    private static void rejectIfDuplicate(Peer peer, StreamOrigin origin, Optional<StreamOrigin> existing)
            throws RejectedException {
        if (existing.isPresent()) {
            // Omit the port numbers from the response. They change with every connection, so the sender would log each
            // response as a new error.
            throw new RejectedException(
                    RejectionReason.DUPLICATE_MEMBER,
                    "two processes claim to be member " + peer.id() + ", connecting from " + existing.get() + " and "
                            + origin,
                    "at " + existing.get().host() + " and " + origin.host());
        }
    }

    /**
     * Returns the sender of a post. Rejects the request if the sender is neither a peer nor accepted as a remote, has
     * been removed, or presents another member's certificate.
     *
     * @return empty if the headers do not identify the sender
     */
    Optional<Peer> postSender(HttpServletRequest request) throws RejectedException {
        String header = request.getHeader(Protocol.SERVER_FROM);
        if (header == null && binding.templates().isEmpty()) {
            return Optional.empty();
        }
        // If certificates are bound to members, require the sender ID now, to avoid reading a body from an
        // unauthenticated client.
        return Optional.of(resolveSender(senderId(header), request));
    }

    /**
     * Checks the headers of {@code POST /raft} or {@code POST /raft/snapshot}.
     *
     * @return the sender, or empty if the headers do not identify it
     */
    Optional<Peer> checkPost(Recipient recipient, HttpServletRequest request, HttpServletResponse response)
            throws RejectedException {
        checkMethod(request, response, List.of("POST"));
        response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
        // These checks come first, because any other rejection tells the sender that no copy is ever delivered.
        checkIncarnation(recipient, request);
        checkNotRepeated(request);
        checkCluster(request);
        Optional<Peer> sender = postSender(request);
        if (sender.isPresent()) {
            checkConnectionLimit(sender.get(), request);
            checkReceiving(recipient);
        }
        checkNotEncoded(request);
        return sender;
    }

    /**
     * Opens a charge that tracks the memory used by a POST request. The memory counts toward the sender's own quota
     * only if the sender is authenticated by a certificate.
     */
    Quota.Charge charge(Optional<Peer> sender) {
        return sender.filter(peer -> !binding.templates().isEmpty())
                .map(peer -> peer.posts().quota())
                .orElse(environment.memory().unauthenticatedRequests())
                .open();
    }

    /**
     * Opens a charge that accounts for the memory of an upload part. The per-peer quota applies even if the sender is
     * not authenticated by a certificate.
     */
    Quota.Charge uploadCharge(Peer sender) {
        return (binding.templates().isEmpty() ? sender.posts().unauthenticatedQuota() : sender.posts().quota()).open();
    }

    private Peer resolveSender(MemberId id, HttpServletRequest request) throws RejectedException {
        checkNotRemoved(id);
        registerRemote(id, Optional.empty(), request);
        Peer peer = knownSender(id, request);
        StreamOrigin origin = origin(request);
        rejectIfDuplicate(peer, origin, peer.identity().checkPost(origin));
        return peer;
    }

    private void checkNotRemoved(MemberId id) throws RejectedException {
        if (removed.test(id)) {
            throw new RejectedException(RejectionReason.POST_FROM_REMOVED_MEMBER, "member " + id + " has been removed");
        }
    }

    /**
     * Validates a message posted without snapshot data.
     *
     * @param headerSender the sender according to the headers; if empty, the message's {@code from} field is used
     * @return the peer that sent the message
     */
    Peer checkMessage(Message m, Optional<Peer> headerSender, HttpServletRequest request) throws RejectedException {
        Peer sender = senderOf(m, headerSender, request);
        checkChecksums(sender, new UploadHeaders(request::getHeader).hasChecksum());
        return check(m, sender, sender.posts().check(m));
    }

    /**
     * Validates a message that was posted with snapshot data, and returns the peer that sent it. See {@link
     * #checkMessage}.
     */
    Peer checkSnapshot(Message m, Optional<Peer> headerSender, HttpServletRequest request) throws RejectedException {
        Peer sender = senderOf(m, headerSender, request);
        return check(m, sender, sender.posts().checkSnapshot(Envelope.NO_GROUP, m));
    }

    private Peer senderOf(Message m, Optional<Peer> headerSender, HttpServletRequest request) throws RejectedException {
        if (headerSender.isPresent()) {
            // Check the sender again, because it may have been updated or removed, or its certificate revoked, while
            // the body was being read.
            MemberId id = headerSender.get().id();
            checkTrusted(request);
            checkNotRemoved(id);
            return knownSender(id, request);
        }
        if (m.getFrom() == 0) {
            throw new RejectedException(
                    m.getSerializedSize() == 0 ? RejectionReason.POST_NO_MESSAGE : RejectionReason.INVALID_FROM,
                    "missing sender ID in both the headers and the message");
        }
        return resolveSender(new MemberId(m.getFrom()), request);
    }

    private Peer check(Message m, Peer sender, Optional<DropReason> violation) throws RejectedException {
        if (violation.isPresent()) {
            DropReason reason = violation.get();
            throw new RejectedException(
                    RejectionReason.of(reason),
                    "invalid " + m.getType() + " (from " + Long.toHexString(m.getFrom()) + ", to "
                            + Long.toHexString(m.getTo()) + ", local member " + config.memberId() + "): "
                            + reason.label());
        }
        return sender;
    }

    /**
     * Tries to register an unknown sender as a remote, because the local member may have missed the membership change.
     *
     * @param requestDialect the dialect of the request; empty for a post
     */
    private void registerRemote(MemberId id, Optional<Dialect> requestDialect, HttpServletRequest request)
            throws RejectedException {
        Optional<Peer> existing = registry.find(id);
        if (existing.isPresent() && !existing.get().isRemote()) {
            return;
        }
        List<URI> urls = advertisedUrls(id, request);
        if (urls.isEmpty()) {
            return;
        }
        checkCertificate(id, urls, request);
        Dialect guessed = request.getHeader(Protocol.INCARNATION) == null ? Dialect.ETCD : config.peerDialect();
        Dialect dialect = config.checksums() == Checksums.ON ? Dialect.PUSH : requestDialect.orElse(guessed);
        if (!registry.introduced(id, urls, dialect)) {
            throw new RejectedException(
                    RejectionReason.SENDER_NOT_FOUND, "remote " + id + " is already registered with different URLs");
        }
    }

    /**
     * Returns the URLs that the sender advertises. If TLS is enabled, only https URLs are returned, so that the
     * sender's certificate is verified when it is dialed.
     */
    private List<URI> advertisedUrls(MemberId id, HttpServletRequest request) {
        String header = request.getHeader(Protocol.PEER_URLS);
        if (header == null || header.isEmpty()) {
            return List.of();
        }
        try {
            List<URI> urls = PeerUrls.check(
                    Arrays.stream(header.split(",")).map(URI::create).toList());
            return PeerUrls.withoutWildcards(urls).stream()
                    .filter(url -> !config.hasTls() || url.getScheme().equals("https"))
                    .toList();
        } catch (IllegalArgumentException e) {
            LOG.debug("ignoring invalid URLs advertised by member {}: {}", id, quoted(PeerUrls.redact(header)));
            return List.of();
        }
    }

    /** Returns the rejection for a stream whose peer was removed or closed after the checks passed. */
    RejectedException peerClosed(PeerUnreachableException cause) {
        return new RejectedException(
                registry.isRunning() ? RejectionReason.SENDER_NOT_FOUND : RejectionReason.NOT_RUNNING,
                cause.getMessage(),
                cause);
    }

    private static Optional<MemberId> parse(@Nullable String hex) {
        try {
            return hex == null ? Optional.empty() : Optional.of(MemberId.parse(hex));
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }

    /**
     * Sends a rejection asynchronously and logs it, subject to rate limiting.
     *
     * @param then run when the write succeeds or fails
     */
    void reject(AsyncContext exchange, RejectedException rejection, Runnable then) {
        HttpServletRequest request = (HttpServletRequest) exchange.getRequest();
        RejectionReason reason = rejection.rejection();
        log.forReason(reason)
                .log(
                        logLevel(reason),
                        "rejected {} {} from member {} at {} with {} \"{}\": {}",
                        request.getMethod(),
                        request.getRequestURI(),
                        quoted(request.getHeader(Protocol.SERVER_FROM)),
                        request.getRemoteAddr(),
                        rejection.status(),
                        rejection.body(),
                        rejection.getMessage());
        rejection.respond(exchange, then);
    }

    /** Returns DEBUG for the rejections that occur in a healthy cluster, and WARN for all others. */
    private static Level logLevel(RejectionReason reason) {
        return switch (reason) {
            // The transport or its Raft node is starting, stopping or being replaced.
            case NOT_RUNNING, NO_NODE, NODE_DETACHED, POST_CLOSING, SNAPSHOT_CLOSING -> Level.DEBUG;
            // The batch's stream has ended, which is logged separately.
            case UNKNOWN_STREAM -> Level.DEBUG;
            // Routine after a restart or behind a retrying proxy. The sender counts and logs it.
            case OUTCOME_UNKNOWN -> Level.DEBUG;
            // Declines a snapshot upload, after which the sender falls back to a post or a message.
            case NOT_FOUND -> Level.DEBUG;
            default -> Level.WARN;
        };
    }

    /**
     * Ends an exchange whose body could not be read. If the cause is a rejection, sends it as the response. Otherwise,
     * aborts the exchange so that the sender retries.
     */
    void rejectOrAbort(AsyncContext exchange, Throwable cause) {
        if (cause instanceof RejectedException rejection) {
            reject(exchange, rejection);
        } else {
            Exchanges.abort(exchange);
        }
    }

    /** Sends a rejection and completes the exchange. */
    void reject(AsyncContext exchange, RejectedException rejection) {
        try {
            reject(exchange, rejection, () -> Exchanges.complete(exchange));
        } catch (RuntimeException e) {
            // Jetty has already ended the request. Abort so that the sender does not hang.
            Exchanges.abort(exchange);
            throw e;
        }
    }
}
