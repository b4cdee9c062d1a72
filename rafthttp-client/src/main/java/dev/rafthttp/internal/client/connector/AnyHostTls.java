package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.internal.util.CertificateNames;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.eclipse.jetty.client.Destination;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.io.ssl.SslClientConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * TLS to peers. Whether a certificate is that of the dialled peer is decided within the handshake, because Jetty may write a
 * request before it tells any listener. Each connection has a context of its own, because a resumed session would skip the check.
 *
 * <p>The JDK checks the host, except that it refuses every certificate for a host with {@code _}. For such a host this class
 * checks it, as Go does.
 */
abstract class AnyHostTls extends SslContextFactory.Client implements SslClientConnectionFactory.SslEngineFactory {
    private final boolean isHostReplaced;

    /** @param isHostReplaced whether the subclass's check of each certificate replaces the check of its host */
    AnyHostTls(boolean isHostReplaced) {
        this.isHostReplaced = isHostReplaced;
        setEndpointIdentificationAlgorithm("HTTPS");
        setSNIProvider(new ServerNames());
    }

    /** The context of one connection, whose handshake includes a check. */
    abstract SSLContext newContext(Origin origin, CertificateCheck ofHost);

    @Override
    public SSLEngine newSslEngine(String host, int port, Map<String, Object> context) {
        Destination destination = (Destination) Objects.requireNonNull(context.get(Destination.CONTEXT_KEY));
        SSLEngine engine = newContext(destination.getOrigin(), certificate -> refusal(certificate, host))
                .createSSLEngine(host, port);
        customize(engine);
        if (isHostReplaced || !isCheckedByJdk(host)) {
            SSLParameters parameters = engine.getSSLParameters();
            // Null would keep the algorithm that is set.
            parameters.setEndpointIdentificationAlgorithm("");
            engine.setSSLParameters(parameters);
        }
        return engine;
    }

    private Optional<String> refusal(X509Certificate certificate, String host) {
        return isHostReplaced || isCheckedByJdk(host) || CertificateNames.cover(certificate, host)
                ? Optional.empty()
                : Optional.of(
                        "the certificate of " + certificate.getSubjectX500Principal() + " is not for the host " + host);
    }

    private static boolean isCheckedByJdk(String host) {
        return host.indexOf('_') < 0;
    }
}
