package dev.rafthttp.admin.http;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.tls.TlsUsage;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.tls.PeerTls;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * TLS support for an {@link ApiServer}. Reloads the certificate files when they change; updates apply to new
 * connections.
 */
final class ApiTls extends SslContextFactory.Server implements SslHandshakeListener {
    private final RateLimitedLogger log = new RateLimitedLogger(ApiTls.class);
    private final PeerTls files;
    private @Nullable SystemScheduler thread;
    private volatile @Nullable TlsReloader reloader;

    ApiTls(PeerTls files) {
        this.files = files;
        setNeedClientAuth(files.clientCertAuth());
        setIncludeProtocols(files.minVersion().enabledProtocols());
    }

    /** Adds TLS to a connector. Must be called before the connector starts. */
    void addTo(AbstractConnector connector) {
        SslConnectionFactory factory = new SslConnectionFactory(this, connector.getDefaultProtocol());
        // Skip Jetty's SNI host check: the client has already verified the certificate against the host name.
        factory.setEnsureSecureRequestCustomizer(false);
        connector.addFirstConnectionFactory(factory);
        connector.addBean(this, false);
    }

    @Override
    protected void doStart() throws Exception {
        SystemScheduler polls = new SystemScheduler("tls-reload");
        thread = polls;
        TlsReloader loaded = new TlsReloader(files, TlsUsage.SERVER, polls, Runnable::run);
        loaded.follow(this::use);
        loaded.start();
        reloader = loaded;
        super.doStart();
    }

    TlsStatus status() {
        TlsReloader loaded = reloader;
        return loaded == null ? TlsStatus.NONE : loaded.status();
    }

    private void use(SSLContext context) {
        try {
            reload(same -> same.setSslContext(context));
        } catch (Exception e) {
            throw new IllegalStateException("cannot load the API certificate " + files.certFile(), e);
        }
    }

    @Override
    public void handshakeFailed(Event event, Throwable failure) {
        log.warn("TLS handshake with an API client failed: {}", Failures.brief(failure));
    }

    @Override
    protected void doStop() throws Exception {
        if (thread != null) {
            thread.close();
        }
        super.doStop();
    }
}
