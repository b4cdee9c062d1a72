package dev.rafthttp.internal.client.connector;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.config.TransportConfig.TlsContext;
import dev.rafthttp.internal.jetty.ReloadingTls;
import dev.rafthttp.internal.jetty.TrustSweep;
import dev.rafthttp.internal.peer.dial.Connector;
import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import java.net.URI;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.HttpClientTransport;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * Configures Jetty's TLS for outbound peer connections. The peer's certificate must be issued by a trusted CA and match
 * the host name or IP address in the dialed URL. This member presents its own certificate on request.
 */
public final class ClientTls {
    private ClientTls() {}

    /**
     * Creates the HTTP transport for dialing peers. Each request must be tagged with the target member's ID, which is
     * verified against the server certificate.
     *
     * @param files the TLS files for https peers, or empty to use the JVM defaults
     */
    public static HttpClientTransportOverHTTP transport(Optional<TlsReloader> files) {
        return configure(
                files.<HttpClientTransportOverHTTP>map(tls -> new PeerTransport(tls, new ConcurrentHashMap<>()))
                        .orElseGet(() -> new MemberTransport(new PeerConnector((member, certificate) -> {}), false)));
    }

    /** Creates the HTTP transport for dialing peers with a user-supplied context. */
    public static HttpClientTransportOverHTTP transport(TlsContext given) {
        SslContextFactory.Client tls = new SslContextFactory.Client();
        tls.setSslContext(given.context());
        tls.setSNIProvider(new ServerNames());
        PeerConnector connector = new PeerConnector((member, certificate) -> {});
        connector.setSslContextFactory(tls);
        return configure(new MemberTransport(connector, given.clientCertAuth()));
    }

    /** Returns whether the transport dials for a member that requires client certificates. */
    static boolean requiresHttps(HttpClientTransport transport) {
        return transport instanceof MemberTransport members && members.isMutual;
    }

    private static HttpClientTransportOverHTTP configure(HttpClientTransportOverHTTP transport) {
        // Disable Jetty's header cache, which would occupy 100 KiB per connection outside the memory budget.
        transport.setHeaderCacheSize(0);
        transport.setConnectionPoolFactory(PeerConnectionPool::new);
        return transport;
    }

    /**
     * Returns the certificates that a new connection to the peer would use, or null without TLS. The result supports
     * {@code equals} for change detection and {@code toString} for logging.
     *
     * @param client a client whose transport was created by {@link #transport}
     */
    public static Connector.@Nullable Certificates certificates(HttpClient client, URI url, MemberId peer) {
        Origin origin =
                client.getHttpClientTransport().newOrigin(client.newRequest(url).tag(peer));
        // Omit the expected names, which differ between the peer's URLs although the certificates are the same.
        return origin.getTag() instanceof Certificates tag
                ? new Certificates(peer, List.of(), tag.own(), tag.presented())
                : null;
    }

    /** Returns the member with which the requests to an origin are tagged, or null if there is none. */
    static @Nullable MemberId memberOf(Origin origin) {
        if (origin.getTag() instanceof Certificates certificates) {
            return certificates.peer();
        }
        return origin.getTag() instanceof PoolKey key ? key.member : null;
    }

    /**
     * Returns whether a handshake failed because of the server's name or CA. A certificate that is expired or revoked
     * may well be the dialed member's.
     */
    static boolean isWrongCertificate(Throwable failure) {
        boolean isRejected = false;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException
                    || cause instanceof CertificateNotYetValidException
                    || (cause instanceof CertPathValidatorException path && path.getReason() == BasicReason.REVOKED)) {
                return false;
            }
            isRejected |= cause instanceof CertificateException;
        }
        return isRejected;
    }

    /** Discards the certificates that removed peers presented, and prevents the reuse of their connections. */
    public static void forget(HttpClient client, Predicate<MemberId> isRemoved) {
        if (client.getHttpClientTransport() instanceof MemberTransport transport) {
            transport.forget(isRemoved);
        }
    }

    /** Prevents new requests on connections older than {@code age}. */
    public static void limitAge(HttpClientTransportOverHTTP transport, Duration age) {
        transport.setConnectionPoolFactory(destination -> {
            PeerConnectionPool pool = new PeerConnectionPool(destination);
            // Use at least 1 ms, because zero would disable the limit.
            pool.setMaxDuration(Math.max(1, age.toMillis()));
            return pool;
        });
    }

    /** Creates a TLS context factory that is reloaded whenever the TLS files change. */
    private static SslContextFactory.Client reloadingFactory(TlsReloader files) {
        return ReloadingTls.follow(files, new MemberTls(files), "outbound connections");
    }

    /**
     * A TLS factory that verifies the server's identity. The handshake fails unless the server's certificate belongs to
     * the member identified by the request's tag.
     */
    private static final class MemberTls extends AnyHostTls {
        private final TlsReloader files;

        MemberTls(TlsReloader files) {
            super(files.files().binding().hasUriTemplate());
            this.files = files;
        }

        @Override
        SSLContext newContext(Origin origin, CertificateCheck hostCheck) {
            if (!(origin.getTag() instanceof Certificates certificates)) {
                throw new IllegalArgumentException(
                        "request to " + origin.asString() + " is not tagged with a member ID");
            }
            URI url = URI.create(origin.asString());
            return certificates
                    .own()
                    .newContext(certificate -> hostCheck
                            .rejection(certificate)
                            .or(() -> files.files()
                                    .binding()
                                    .serverRejectionReason(certificate, certificates.peer(), url)));
        }
    }

    /**
     * The certificates used for new connections to a peer. Jetty pools connections by this tag, so a request never
     * reuses a connection established with different certificates.
     */
    record Certificates(MemberId peer, List<String> names, TlsMaterial own, PeerCertificate presented)
            implements Connector.Certificates {
        @Override
        public String toString() {
            return "local certificate " + (own.hasCertificate() ? nameOf(own.clientCertificate()) : "(none)")
                    + " and peer certificate " + presented;
        }
    }

    /**
     * Holds the certificate that a peer presented. The holder is empty until the first handshake. A new holder is
     * created when the peer presents a newer certificate.
     */
    private static final class PeerCertificate {
        private volatile @Nullable X509Certificate certificate;

        /** The presented certificates that became valid in the same second as {@link #certificate}, including it. */
        private final Set<X509Certificate> sameAge = ConcurrentHashMap.newKeySet();

        /**
         * Returns the instance to use after the peer presents {@code newest}. Older certificates and those seen before
         * are ignored, because they may come from another server behind the same URL.
         */
        PeerCertificate next(X509Certificate newest) {
            X509Certificate before = certificate;
            if (before == null) {
                certificate = newest;
                sameAge.add(newest);
                return this;
            }
            int order = newest.getNotBefore()
                    .toInstant()
                    .compareTo(before.getNotBefore().toInstant());
            if (order < 0 || sameAge.contains(newest)) {
                return this;
            }
            PeerCertificate successor = new PeerCertificate();
            if (order == 0) {
                successor.sameAge.addAll(sameAge);
            }
            return successor.next(newest);
        }

        @Override
        public String toString() {
            X509Certificate known = certificate;
            return known == null ? "unknown" : nameOf(known);
        }
    }

    private static String nameOf(X509Certificate certificate) {
        return certificate.getSubjectX500Principal() + " (serial number "
                + certificate.getSerialNumber().toString(16) + ")";
    }

    /**
     * The tag by which Jetty pools a member's connections. It is compared by identity, so a member that is removed and
     * added again gets none of the earlier connections, which may lead to an address that it no longer has.
     */
    private static final class PoolKey {
        private final MemberId member;

        PoolKey(MemberId member) {
            this.member = member;
        }
    }

    /** A transport that pools connections by member. Thread-safe. */
    private static class MemberTransport extends HttpClientTransportOverHTTP {
        private final Map<MemberId, PoolKey> keys = new ConcurrentHashMap<>();
        private final boolean isMutual;

        MemberTransport(PeerConnector connector, boolean isMutual) {
            super(connector);
            this.isMutual = isMutual;
        }

        @Override
        public Origin newOrigin(Request request) {
            Origin origin = super.newOrigin(request);
            return origin.getTag() instanceof MemberId peer
                    ? new Origin(
                            origin.getScheme(),
                            origin.getAddress(),
                            tagOf(peer, origin),
                            origin.getProtocol(),
                            origin.getTransport())
                    : origin;
        }

        Object tagOf(MemberId peer, Origin origin) {
            return keys.computeIfAbsent(peer, PoolKey::new);
        }

        void forget(Predicate<MemberId> isRemoved) {
            keys.keySet().removeIf(isRemoved);
        }
    }

    /** A transport whose connections use the most recently loaded certificates. Thread-safe. */
    private static final class PeerTransport extends MemberTransport {
        private final TlsReloader files;
        private final Map<MemberId, PeerCertificate> presented;

        PeerTransport(TlsReloader files, Map<MemberId, PeerCertificate> presented) {
            super(connector(files, presented), files.files().clientCertAuth());
            this.files = files;
            this.presented = presented;
        }

        private static PeerConnector connector(TlsReloader files, Map<MemberId, PeerCertificate> presented) {
            PeerConnector connector = new PeerConnector((member, certificate) ->
                    presented.computeIfPresent(member, (same, before) -> before.next(certificate)));
            connector.setSslContextFactory(reloadingFactory(files));
            files.watch(new TrustSweep(connector::connections, true, files));
            return connector;
        }

        @Override
        Object tagOf(MemberId peer, Origin origin) {
            return HttpScheme.HTTPS.is(origin.getScheme())
                    ? new Certificates(
                            peer,
                            files.files().binding().expectedNames(peer, List.of(URI.create(origin.asString()))),
                            files.material(),
                            presented.computeIfAbsent(peer, first -> new PeerCertificate()))
                    : super.tagOf(peer, origin);
        }

        @Override
        void forget(Predicate<MemberId> isRemoved) {
            super.forget(isRemoved);
            presented.keySet().removeIf(isRemoved);
        }
    }
}
