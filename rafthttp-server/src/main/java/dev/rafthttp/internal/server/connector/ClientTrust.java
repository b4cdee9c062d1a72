package dev.rafthttp.internal.server.connector;

import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;

/**
 * Checks the certificates of a connection against the files of peer TLS: before its first request, and again when the files have
 * changed. The handshake alone is not enough. One that resumes a session checks nothing, and one in a user's own server checks
 * by that server's rules. Any thread.
 */
public final class ClientTrust {
    private static final String CHECKED_WITH = ClientTrust.class.getName();
    private final Optional<TlsReloader> files;

    /** @param files empty if there is no TLS */
    public ClientTrust(Optional<TlsReloader> files) {
        this.files = files.filter(tls -> tls.files().clientCertAuth());
    }

    /** Why the client is not trusted now, in words; empty if it is, or if clients need no certificate. */
    public Optional<String> refusal(ConnectionMetaData connection) {
        if (files.isEmpty()) {
            return Optional.empty();
        }
        TlsMaterial now = files.get().material();
        Object before = connection.getAttribute(CHECKED_WITH);
        if (now.equals(before)) {
            return Optional.empty();
        }
        X509Certificate[] chain = chainOf(connection);
        if (chain.length == 0) {
            return Optional.of("it shows no certificate");
        }
        Optional<String> refusal = before == null ? now.refusalOfNewClient(chain) : now.refusal(chain, false);
        if (refusal.isEmpty()) {
            connection.setAttribute(CHECKED_WITH, now);
        }
        return refusal;
    }

    /** The certificates that a client has shown, its own first; none if it has shown none, or there is no TLS. */
    public static X509Certificate[] chainOf(ConnectionMetaData connection) {
        EndPoint.SslSessionData tls = connection.getConnection().getEndPoint().getSslSessionData();
        X509Certificate[] chain = tls == null ? null : tls.peerCertificates();
        return chain == null ? new X509Certificate[0] : chain;
    }
}
