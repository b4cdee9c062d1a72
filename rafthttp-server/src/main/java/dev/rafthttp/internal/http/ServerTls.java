package dev.rafthttp.internal.http;

import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.ReloadingTls;
import dev.rafthttp.internal.tls.TlsReloader;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.QuietException;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * Configures server-side TLS, optionally with client certificates, and logs failed handshakes. {@link
 * ConnectionLimiter} times out slow handshakes. Thread-safe.
 */
public final class ServerTls {
    private final SslContextFactory.Server tls = new SslContextFactory.Server();
    private final HandshakeFailureLog failureLog;
    private final ClientTrust trust;

    /** Uses the given TLS files, and updates the configuration whenever they are reloaded. */
    public ServerTls(TlsReloader files, LongSupplier nanoTime) {
        failureLog = new HandshakeFailureLog(nanoTime);
        trust = ClientTrust.of(files);
        tls.setNeedClientAuth(files.files().clientCertAuth());
        ReloadingTls.follow(files, tls, "incoming connections");
        // Start the shared factory here. Otherwise the first connector would manage its lifecycle, and stopping that
        // connector would disable TLS for the others.
        LifeCycle.start(tls);
    }

    /** Uses the application's TLS context. */
    public ServerTls(TransportConfig.TlsContext context, LongSupplier nanoTime) {
        failureLog = new HandshakeFailureLog(nanoTime);
        trust = ClientTrust.of(context);
        tls.setNeedClientAuth(context.clientCertAuth());
        tls.setSslContext(context.context());
        LifeCycle.start(tls);
    }

    /** Returns a log suffix that states whether client certificates are required. */
    public String clientAuthDescription() {
        return tls.getNeedClientAuth() ? " (client certificates required)" : " (client certificates not required)";
    }

    /**
     * Adds TLS to a connector. ALPN is not negotiated, so clients that offer it fall back to HTTP/1.1.
     *
     * @param connector a connector that has not started
     */
    public void addTo(AbstractConnector connector) {
        SslConnectionFactory factory = new SslConnectionFactory(tls, connector.getDefaultProtocol()) {
            // Jetty processes buffered records on this executor, which must therefore be the connection's own.
            @Override
            protected SslConnection newSslConnection(Connector owner, EndPoint endPoint, SSLEngine engine) {
                Executor executor = AcceptedEndPoint.executorOf(endPoint, owner.getExecutor());
                return new SslConnection(
                        owner.getByteBufferPool(),
                        executor,
                        tls,
                        endPoint,
                        engine,
                        isDirectBuffersForEncryption(),
                        isDirectBuffersForDecryption());
            }
        };
        // Do not add Jetty's SecureRequestCustomizer. It would check the Host header against the server certificate,
        // which clients already verify.
        factory.setEnsureSecureRequestCustomizer(false);
        connector.addFirstConnectionFactory(factory);
        connector.addBean(failureLog);
    }

    /**
     * Wraps a handler to close the connections of {@linkplain ClientTrust untrusted} clients. Each closed connection is
     * counted as a failed handshake.
     *
     * @param members receives the address of each client whose certificate is accepted
     */
    public Handler before(Handler handler, MemberAddresses members) {
        return new Handler.Wrapper(handler) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                ConnectionMetaData connection = request.getConnectionMetaData();
                Optional<String> reason = trust.rejectionReason(connection);
                if (reason.isEmpty()) {
                    if (tls.getNeedClientAuth()) {
                        members.addCertified(connection.getRemoteSocketAddress());
                    }
                    return super.handle(request, response, callback);
                }
                SSLException untrusted = new SSLException(reason.get());
                failureLog.log(connection.getRemoteSocketAddress(), untrusted);
                connection.getConnection().getEndPoint().close(untrusted);
                callback.failed(new QuietException.Exception(untrusted));
                return true;
            }
        };
    }

    public long failedHandshakes() {
        return failureLog.count();
    }
}
