package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.tls.TlsReloader;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures the TLS of a Jetty client or server from the files and options of peer TLS, and again when the files
 * change. Open connections keep the context with which they began.
 */
public final class ReloadingTls {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingTls.class);

    private ReloadingTls() {}

    /**
     * Sets a factory up with the files as they are now, and again whenever they have changed.
     *
     * @param tls not started yet
     * @param connections names the connections in the log, such as "peers that are dialled"
     */
    public static <T extends SslContextFactory> T follow(TlsReloader files, T tls, String connections) {
        tls.setIncludeProtocols(files.files().minVersion().enabledProtocols());
        files.follow(context -> use(tls, context, connections));
        return tls;
    }

    private static void use(SslContextFactory tls, SSLContext context, String connections) {
        if (!tls.isRunning()) {
            tls.setSslContext(context);
            return;
        }
        try {
            tls.reload(same -> same.setSslContext(context));
        } catch (Exception e) {
            LOG.error("the changed files of TLS cannot be used for {}", connections, e);
        }
    }
}
