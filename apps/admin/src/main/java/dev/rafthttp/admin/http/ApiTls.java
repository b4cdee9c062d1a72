package dev.rafthttp.admin.http;

import dev.rafthttp.internal.tls.TlsContexts;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.tls.PeerTls;
import java.io.Closeable;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/** The TLS of an {@link ApiServer}. While the server runs, new connections follow changes of the files. */
final class ApiTls extends SslContextFactory.Server implements SslHandshakeListener {
    private final RateLimitedLogger log = new RateLimitedLogger(ApiTls.class);
    private final PeerTls files;
    private @Nullable Closeable watch;

    ApiTls(PeerTls files) {
        this.files = files;
        setNeedClientAuth(files.clientCertAuth());
        setIncludeProtocols(files.minVersion().enabledProtocols());
    }

    /** Puts TLS around the protocol of a connector that is not started yet. */
    void addTo(AbstractConnector connector) {
        SslConnectionFactory factory = new SslConnectionFactory(this, connector.getDefaultProtocol());
        // It would compare our certificate with the request's host, which the client has already done.
        factory.setEnsureSecureRequestCustomizer(false);
        connector.addFirstConnectionFactory(factory);
        connector.addBean(this, false);
    }

    @Override
    protected void doStart() throws Exception {
        watch = TlsContexts.watch(files, this::use);
        super.doStart();
    }

    private void use(SSLContext context) {
        try {
            reload(same -> same.setSslContext(context));
        } catch (Exception e) {
            throw new IllegalStateException("the API cannot use the certificate in " + files.certFile(), e);
        }
    }

    @Override
    public void handshakeFailed(Event event, Throwable failure) {
        log.warn("a TLS handshake with a client of the API failed: {}", Failures.brief(failure));
    }

    @Override
    protected void doStop() throws Exception {
        IO.close(watch);
        super.doStop();
    }
}
