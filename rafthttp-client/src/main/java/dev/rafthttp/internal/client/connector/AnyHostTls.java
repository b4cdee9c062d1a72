package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.certificate.CertificateNames;
import dev.rafthttp.internal.tls.CertificateCheck;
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
 * Client-side TLS for peer connections. The peer's identity is verified during the handshake, because Jetty may write a
 * request before it notifies handshake listeners. Each connection uses a new context, because session resumption would
 * skip the verification.
 *
 * <p>The JDK verifies host names, but rejects every certificate for a name that contains {@code _}. This class verifies
 * such names itself, following Go's rules.
 */
abstract class AnyHostTls extends SslContextFactory.Client implements SslClientConnectionFactory.SslEngineFactory {
    private final boolean skipHostCheck;

    /** @param skipHostCheck whether the subclass's certificate check replaces host name verification */
    AnyHostTls(boolean skipHostCheck) {
        this.skipHostCheck = skipHostCheck;
        setEndpointIdentificationAlgorithm("HTTPS");
        setSNIProvider(new ServerNames());
    }

    /** Creates the TLS context for one connection. The context must apply {@code hostCheck} during the handshake. */
    abstract SSLContext newContext(Origin origin, CertificateCheck hostCheck);

    @Override
    public SSLEngine newSslEngine(String host, int port, Map<String, Object> context) {
        Destination destination = (Destination) Objects.requireNonNull(context.get(Destination.CONTEXT_KEY));
        SSLEngine engine = newContext(destination.getOrigin(), certificate -> verifyHost(certificate, host))
                .createSSLEngine(host, port);
        customize(engine);
        if (skipHostCheck || !isCheckedByJdk(host)) {
            SSLParameters parameters = engine.getSSLParameters();
            // Use an empty string to disable the JDK's host name check. Passing null would leave the current algorithm
            // unchanged.
            parameters.setEndpointIdentificationAlgorithm("");
            engine.setSSLParameters(parameters);
        }
        return engine;
    }

    private Optional<String> verifyHost(X509Certificate certificate, String host) {
        return skipHostCheck || isCheckedByJdk(host) || CertificateNames.cover(certificate, host)
                ? Optional.empty()
                : Optional.of(
                        "certificate " + certificate.getSubjectX500Principal() + " is not valid for host " + host);
    }

    private static boolean isCheckedByJdk(String host) {
        return host.indexOf('_') < 0;
    }
}
