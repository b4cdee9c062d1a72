package dev.rafthttp.internal.client.connector;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.jetty.ReloadingTls;
import dev.rafthttp.internal.jetty.TrustSweep;
import dev.rafthttp.internal.peer.Connector;
import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.client.DuplexConnectionPool;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sets Jetty's TLS up for connections to peers. A peer's certificate must be of the trusted CA, and for the host or IP
 * address in the URL that is dialled. This member presents its own certificate if the peer asks for it.
 */
public final class ClientTls {
    private ClientTls() {}

    /**
     * Makes the connections of a client that dials peers. Each request must be tagged with the ID of the member that it
     * is for, which is compared with the certificate of whoever responds.
     *
     * @param files for peers whose URLs are https; empty: the JVM's default
     */
    public static HttpClientTransportOverHTTP transport(Optional<TlsReloader> files) {
        return files.<HttpClientTransportOverHTTP>map(tls -> new PeerTransport(tls, new ConcurrentHashMap<>()))
                .orElseGet(() -> new HttpClientTransportOverHTTP(new PeerConnector((member, certificate) -> {})));
    }

    /** Makes the connections of a client that dials peers with a user's own context. */
    public static HttpClientTransportOverHTTP transport(SSLContext context) {
        SslContextFactory.Client tls = new SslContextFactory.Client();
        tls.setSslContext(context);
        tls.setSNIProvider(new ServerNames());
        PeerConnector connector = new PeerConnector((member, certificate) -> {});
        connector.setSslContextFactory(tls);
        return new HttpClientTransportOverHTTP(connector);
    }

    /**
     * The certificates with which a new connection to a peer would begin: equal as long as they are the same, and as
     * text for the log. Empty without TLS.
     *
     * @param client of connections that {@link #transport} has made
     */
    public static Connector.@Nullable Certificates certificates(HttpClient client, URI url, MemberId peer) {
        Origin origin =
                client.getHttpClientTransport().newOrigin(client.newRequest(url).tag(peer));
        return origin.getTag() instanceof Certificates certificates ? certificates : null;
    }

    /** Begins no further request on a connection that is older than this. */
    public static void limitAge(HttpClientTransportOverHTTP transport, Duration age) {
        transport.setConnectionPoolFactory(destination -> {
            DuplexConnectionPool pool = new DuplexConnectionPool(
                    destination, destination.getHttpClient().getMaxConnectionsPerDestination());
            // 0 would be for ever.
            pool.setMaxDuration(Math.max(1, age.toMillis()));
            return pool;
        });
    }

    /** Makes a factory that uses the files as they are now, and again whenever they have changed. */
    private static SslContextFactory.Client following(TlsReloader files) {
        return ReloadingTls.follow(files, new MemberTls(files), "peers that are dialled");
    }

    /** Fails the handshake unless the certificate is that of the member for which the connection's requests are tagged. */
    private static final class MemberTls extends AnyHostTls {
        private final TlsReloader files;

        MemberTls(TlsReloader files) {
            super(files.files().binding().hasUriTemplate());
            this.files = files;
        }

        @Override
        SSLContext newContext(Origin origin, CertificateCheck ofHost) {
            if (!(origin.getTag() instanceof Certificates dialled)) {
                throw new IllegalArgumentException(
                        "the request to " + origin.asString() + " is not tagged with a member");
            }
            URI url = URI.create(origin.asString());
            return dialled.own()
                    .newContext(certificate -> ofHost.refusal(certificate)
                            .or(() -> files.files().binding().serverRejectionReason(certificate, dialled.peer(), url)));
        }
    }

    /**
     * The certificates with which new connections to a peer begin. They are a part of the tag by which Jetty keeps
     * connections apart. So no request goes by a connection that began with other ones.
     */
    record Certificates(MemberId peer, List<String> names, TlsMaterial own, Shown shown)
            implements Connector.Certificates {
        @Override
        public String toString() {
            return "this member's certificate " + (own.hasCertificate() ? nameOf(own.certificate()) : "(none)")
                    + " and the peer's " + shown;
        }
    }

    /** A certificate of a peer, from before its first handshake until the peer shows a newer one. */
    private static final class Shown {
        private volatile @Nullable X509Certificate certificate;

        /**
         * What counts after a peer has shown a certificate. An older one may come from another place behind the same
         * URL.
         */
        Shown next(X509Certificate newest) {
            X509Certificate before = certificate;
            if (before != null
                    && !before.equals(newest)
                    && !newest.getNotBefore()
                            .toInstant()
                            .isBefore(before.getNotBefore().toInstant())) {
                return new Shown().next(newest);
            }
            if (before == null) {
                certificate = newest;
            }
            return this;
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

    /** Connections with the certificates that the files have now. Any thread. */
    private static final class PeerTransport extends HttpClientTransportOverHTTP {
        private final TlsReloader files;
        private final Map<MemberId, Shown> shown;

        PeerTransport(TlsReloader files, Map<MemberId, Shown> shown) {
            super(connector(files, shown));
            this.files = files;
            this.shown = shown;
            // The next connection shows whether the peer's certificate has changed.
            limitAge(this, files.files().renewalStep());
        }

        private static PeerConnector connector(TlsReloader files, Map<MemberId, Shown> shown) {
            PeerConnector connector = new PeerConnector((member, certificate) ->
                    shown.computeIfPresent(member, (same, before) -> before.next(certificate)));
            connector.setSslContextFactory(following(files));
            files.watch(new TrustSweep(connector::connections, true, files));
            return connector;
        }

        @Override
        public Origin newOrigin(Request request) {
            Origin origin = super.newOrigin(request);
            return origin.getTag() instanceof MemberId peer && HttpScheme.HTTPS.is(origin.getScheme())
                    ? new Origin(
                            origin.getScheme(),
                            origin.getAddress(),
                            new Certificates(
                                    peer,
                                    files.files().binding().expectedNames(peer, List.of(URI.create(origin.asString()))),
                                    files.material(),
                                    shown.computeIfAbsent(peer, first -> new Shown())),
                            origin.getProtocol(),
                            origin.getTransport())
                    : origin;
        }
    }
}
