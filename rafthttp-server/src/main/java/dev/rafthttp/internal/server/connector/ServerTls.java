package dev.rafthttp.internal.server.connector;

import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.ReloadingTls;
import dev.rafthttp.internal.tls.TlsReloader;
import java.util.Optional;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.io.QuietException;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * TLS for clients that dial this process: shows them its certificate, asks for theirs if so configured, and logs the
 * handshakes that fail. {@link ConnectionLimiter} ends those that take too long. Any thread.
 */
final class ServerTls {
    private final SslContextFactory.Server tls = new SslContextFactory.Server();
    private final RefusedHandshakes refused;
    private final ClientTrust trust;

    /** Uses the files as they are now, and again whenever they have changed. */
    ServerTls(TlsReloader files, LongSupplier nanoTime) {
        refused = new RefusedHandshakes(nanoTime);
        trust = ClientTrust.of(files);
        tls.setNeedClientAuth(files.files().clientCertAuth());
        ReloadingTls.follow(files, tls, "clients that dial");
        // Otherwise the first connector would own it, and end the TLS of all others when that connector
        // stops. It holds no thread.
        LifeCycle.start(tls);
    }

    /** Uses a user's own context. */
    ServerTls(TransportConfig.TlsContext given, LongSupplier nanoTime) {
        refused = new RefusedHandshakes(nanoTime);
        trust = ClientTrust.of(given);
        tls.setNeedClientAuth(given.clientCertAuth());
        tls.setSslContext(given.context());
        LifeCycle.start(tls);
    }

    /** Whether clients need a certificate, for the log. */
    String asks() {
        return tls.getNeedClientAuth()
                ? "; peers that dial need a certificate of the trusted CA"
                : "; peers that dial need no certificate";
    }

    /**
     * Puts TLS around a connector's protocol. There is only one, so ALPN is not used. Clients that offer several
     * protocols by ALPN get no response, and then speak HTTP/1.1.
     *
     * @param connector not started yet
     */
    void addTo(AbstractConnector connector) {
        SslConnectionFactory factory = new SslConnectionFactory(tls, connector.getDefaultProtocol());
        // It would compare our certificate with the host that a request names. The clients have already done that.
        factory.setEnsureSecureRequestCustomizer(false);
        connector.addFirstConnectionFactory(factory);
        connector.addBean(refused);
    }

    /** Closes the connections of clients that are not {@linkplain ClientTrust trusted}, as if their handshakes had failed. */
    Handler before(Handler handler) {
        return new Handler.Wrapper(handler) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                ConnectionMetaData connection = request.getConnectionMetaData();
                Optional<String> refusal = trust.refusal(connection);
                if (refusal.isEmpty()) {
                    return super.handle(request, response, callback);
                }
                SSLException untrusted = new SSLException(refusal.get());
                refused.log(connection.getRemoteSocketAddress(), untrusted);
                connection.getConnection().getEndPoint().close(untrusted);
                callback.failed(new QuietException.Exception(untrusted));
                return true;
            }
        };
    }

    /** How many handshakes have failed. */
    long failedHandshakes() {
        return refused.count();
    }
}
