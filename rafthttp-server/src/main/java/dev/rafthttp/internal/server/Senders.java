package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.log.LogText.quoted;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.StreamOrigin;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RemovalCheck;
import dev.rafthttp.raftpb.Message;
import jakarta.servlet.http.HttpServletRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the peer that sent a request. Registers an unknown sender as a remote if that is allowed, and rejects removed
 * members, impostors and duplicate processes. Thread-safe.
 */
final class Senders {
    private static final Logger LOG = LoggerFactory.getLogger(Senders.class);

    /** Maximum logged length of an untrusted value. */
    private static final int MAX_LOGGED_CHARS = 64;

    private final TransportConfig config;
    private final RemovalCheck removed;
    private final PeerRegistry registry;
    private final CertificateGuard certificates;

    Senders(PeerEnvironment environment, PeerRegistry registry, CertificateGuard certificates) {
        this.config = environment.config();
        this.removed = new RemovalCheck(environment.isRemoved());
        this.registry = registry;
        this.certificates = certificates;
    }

    /**
     * Returns the sender of a stream request. Rejects the request if the sender is neither a peer nor accepted as a
     * remote, presents another member's certificate, or addresses another member.
     *
     * @param from the sender's ID, taken from the path or a header depending on the dialect
     */
    Peer ofStream(@Nullable String from, Dialect dialect, HttpServletRequest request) throws RejectedException {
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
            registry.recordAdvertisedUrls(peer, advertisedUrls(id, request));
        }
        // This may start a dial, which must know the advertised URLs.
        peer.identity().requested(Incarnation.of(request::getHeader));
        return peer;
    }

    /**
     * Returns the sender of a post. Rejects the request if the sender is neither a peer nor accepted as a remote, has
     * been removed, or presents another member's certificate.
     *
     * @return empty if the headers do not identify the sender
     */
    Optional<Peer> ofPost(HttpServletRequest request) throws RejectedException {
        String header = request.getHeader(Protocol.SERVER_FROM);
        if (header == null && !certificates.identifiesMembers()) {
            return Optional.empty();
        }
        // If certificates are bound to members, require the sender ID now, to avoid reading a body from an
        // unauthenticated client.
        return Optional.of(resolveSender(senderId(header), request));
    }

    /** Returns the sender of an upload. Unlike {@link #ofPost}, this requires the sender and recipient headers. */
    Peer ofUpload(HttpServletRequest request) throws RejectedException {
        Peer peer = ofPost(request)
                .orElseThrow(() -> new RejectedException(RejectionReason.INVALID_FROM, "missing sender ID"));
        checkAddressedHere(request);
        return peer;
    }

    /**
     * Returns the sender of a post whose body has been read.
     *
     * @param headerSender the result of {@link #ofPost}; if empty, the message's {@code from} field is used
     */
    Peer ofMessage(Message m, Optional<Peer> headerSender, HttpServletRequest request) throws RejectedException {
        if (headerSender.isPresent()) {
            // Check the sender again, because it may have been updated or removed, or its certificate revoked, while
            // the body was being read.
            MemberId id = headerSender.get().id();
            certificates.checkTrusted(request);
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

    /**
     * Returns the sender ID from the request headers, provided that the cluster ID matches and the client certificate
     * is acceptable for that sender. The returned member may be unknown or removed.
     */
    Optional<MemberId> authenticate(HttpServletRequest request) {
        if (!RejectionReason.isFromMember(config.clusterId(), request::getHeader)) {
            return Optional.empty();
        }
        return parse(request.getHeader(Protocol.SERVER_FROM)).filter(id -> certificates.isAcceptableFor(id, request));
    }

    /** Rejects a sender that is untrusted, or that claims a peer's ID without that peer's certificate. */
    void checkClaimedId(HttpServletRequest request) throws RejectedException {
        certificates.checkTrusted(request);
        Optional<Peer> peer = parse(request.getHeader(Protocol.SERVER_FROM)).flatMap(registry::find);
        if (peer.isPresent()) {
            certificates.checkMember(peer.get().id(), peer.get().urls().urls(), request);
        }
    }

    /** Assigns a lane to the sender, unless another process with the same member ID already has streams open. */
    void claimStream(Peer peer, StreamType type, HttpServletRequest request) throws RejectedException {
        StreamOrigin origin = origin(request);
        rejectIfDuplicate(peer, origin, peer.identity().claimStream(type, origin));
    }

    /** Records where an accepted stream came from. */
    void recordSource(Peer peer, HttpServletRequest request) {
        registry.recordSourceAddress(peer, sourceAddress(request), Incarnation.of(request::getHeader));
    }

    private static Optional<InetAddress> sourceAddress(HttpServletRequest request) {
        return !Proxies.isProxied(ServletContextRequest.getServletContextRequest(request)
                                .getHeaders())
                        && Exchanges.metaData(request).getRemoteSocketAddress() instanceof InetSocketAddress remote
                ? Optional.ofNullable(remote.getAddress())
                : Optional.empty();
    }

    private Peer resolveSender(MemberId id, HttpServletRequest request) throws RejectedException {
        checkNotRemoved(id);
        registerRemote(id, Optional.empty(), request);
        Peer peer = knownSender(id, request);
        peer.identity().requested(Incarnation.of(request::getHeader));
        StreamOrigin origin = origin(request);
        rejectIfDuplicate(peer, origin, peer.identity().checkPost(origin));
        return peer;
    }

    private Peer knownSender(MemberId id, HttpServletRequest request) throws RejectedException {
        Peer peer = registry.find(id)
                .orElseThrow(() -> new RejectedException(RejectionReason.SENDER_NOT_FOUND, "unknown peer " + id));
        certificates.checkMember(id, peer.urls().urls(), request);
        return peer;
    }

    private void checkNotRemoved(MemberId id) throws RejectedException {
        if (removed.test(id)) {
            throw new RejectedException(RejectionReason.POST_FROM_REMOVED_MEMBER, "member " + id + " has been removed");
        }
    }

    private void checkAddressedHere(HttpServletRequest request) throws RejectedException {
        String to = request.getHeader(Protocol.RAFT_TO);
        if (!config.memberId().toString().equals(to)) {
            throw new RejectedException(
                    RejectionReason.TO_FIELD_MISMATCH,
                    "recipient " + quoted(to) + " is not the local member " + config.memberId());
        }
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
        certificates.checkMember(id, urls, request);
        Dialect guessed = request.getHeader(Protocol.INCARNATION) == null ? Dialect.ETCD : config.peerDialect();
        Dialect dialect = config.checksums() == Checksums.ON ? Dialect.PUSH : requestDialect.orElse(guessed);
        if (!registry.registerRemote(id, urls, dialect, requestDialect.isEmpty())) {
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
            throw new RejectedException(Rejection.of(
                    RejectionReason.DUPLICATE_MEMBER,
                    "two processes claim to be member " + peer.id() + ", connecting from " + existing.get() + " and "
                            + origin,
                    "at " + existing.get().host() + " and " + origin.host()));
        }
    }

    private static MemberId senderId(@Nullable String hex) throws RejectedException {
        return parse(hex)
                .orElseThrow(
                        () -> new RejectedException(RejectionReason.INVALID_FROM, "invalid sender ID " + quoted(hex)));
    }

    private static Optional<MemberId> parse(@Nullable String hex) {
        try {
            return hex == null ? Optional.empty() : Optional.of(MemberId.parse(hex));
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }
}
