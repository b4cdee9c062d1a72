package dev.rafthttp.internal.http;

import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.config.TransportConfig.TlsContext;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.tls.TlsVersion;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the TLS settings on an incoming connection before its first request, and again after the TLS files change.
 * The handshake is not sufficient: session resumption skips verification, and an application's server may use other
 * settings or no TLS. Thread-safe.
 */
public final class ClientTrust {
    private static final String CHECKED_WITH = ClientTrust.class.getName();

    private static final String NO_TLS = "connection does not use TLS; if a proxy terminates TLS, use dialTls()";
    private static final String NO_CERTIFICATE = "no client certificate";

    private final @Nullable TlsReloader files;
    private final @Nullable TlsContext context;

    private ClientTrust(@Nullable TlsReloader files, @Nullable TlsContext context) {
        this.files = files;
        this.context = context;
    }

    static ClientTrust of(TlsReloader files) {
        return new ClientTrust(files, null);
    }

    static ClientTrust of(TlsContext context) {
        return new ClientTrust(null, context);
    }

    /**
     * Creates an instance that enforces the transport's TLS settings. If the transport listens without TLS, the
     * instance accepts all clients.
     */
    public static ClientTrust of(TransportConfig config, Optional<TlsReloader> files) {
        return config.isListenerPlain()
                ? new ClientTrust(null, null)
                : new ClientTrust(files.orElse(null), config.tlsContext().orElse(null));
    }

    /** Returns the reason to reject the client, or empty if it is currently trusted. */
    public Optional<String> rejectionReason(ConnectionMetaData connection) {
        if (files != null) {
            return rejectionReason(connection, files);
        }
        return context == null ? Optional.empty() : rejectionReason(connection, context);
    }

    /**
     * Checks a connection against the application's SSLContext. An SSLContext does not expose its trust managers, so
     * the certificate is trusted only if that context performed the handshake.
     */
    private static Optional<String> rejectionReason(ConnectionMetaData connection, TlsContext required) {
        if (!(connection.getConnection().getEndPoint() instanceof SslConnection.SslEndPoint)) {
            return Optional.of(NO_TLS);
        }
        if (!required.clientCertAuth()) {
            return Optional.empty();
        }
        SslConnectionFactory handshakes = connection.getConnector().getConnectionFactory(SslConnectionFactory.class);
        if (handshakes == null
                || !required.context().equals(handshakes.getSslContextFactory().getSslContext())) {
            return Optional.of("the server's connector does not use the transport's SSLContext");
        }
        return chainOf(connection).length == 0 ? Optional.of(NO_CERTIFICATE) : Optional.empty();
    }

    private static Optional<String> rejectionReason(ConnectionMetaData connection, TlsReloader files) {
        TlsMaterial current = files.material();
        Object lastChecked = connection.getAttribute(CHECKED_WITH);
        if (current.equals(lastChecked)) {
            return Optional.empty();
        }
        Optional<String> reason = checkVersion(connection, files.files().minVersion());
        if (reason.isEmpty() && files.files().clientCertAuth()) {
            X509Certificate[] chain = chainOf(connection);
            if (chain.length == 0) {
                return Optional.of(NO_CERTIFICATE);
            }
            reason = lastChecked == null ? current.handshakeRejectionReason(chain) : current.rejection(chain, false);
        }
        if (reason.isEmpty()) {
            connection.setAttribute(CHECKED_WITH, current);
        }
        return reason;
    }

    private static Optional<String> checkVersion(ConnectionMetaData connection, TlsVersion min) {
        EndPoint.SslSessionData tls = connection.getConnection().getEndPoint().getSslSessionData();
        SSLSession session = tls == null ? null : tls.sslSession();
        if (session == null) {
            return Optional.of(NO_TLS);
        }
        return List.of(min.enabledProtocols()).contains(session.getProtocol())
                ? Optional.empty()
                : Optional.of(session.getProtocol() + " is below the minimum TLS version " + min);
    }

    /** Returns the client's certificate chain, leaf first, or an empty array if it presented none. */
    public static X509Certificate[] chainOf(ConnectionMetaData connection) {
        return chainOf(connection.getConnection().getEndPoint());
    }

    /** Like {@link #chainOf(ConnectionMetaData)}, for the decrypted end point of a connection. */
    public static X509Certificate[] chainOf(EndPoint connection) {
        EndPoint.SslSessionData tls = connection.getSslSessionData();
        X509Certificate[] chain = tls == null ? null : tls.peerCertificates();
        return chain == null ? new X509Certificate[0] : chain;
    }
}
