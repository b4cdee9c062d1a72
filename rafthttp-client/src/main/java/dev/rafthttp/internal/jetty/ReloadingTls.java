package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.tls.TlsReloader;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the peer TLS configuration to a Jetty client or server, and reloads it when the files change. Open
 * connections keep their original context.
 */
public final class ReloadingTls {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingTls.class);

    private ReloadingTls() {}

    /**
     * Configures a factory from the current files and reloads it whenever they change.
     *
     * @param tls a factory that has not been started
     * @param connections describes the connections in log messages, such as "outbound connections"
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
            LOG.error("failed to apply the reloaded TLS files to {}", connections, e);
        }
    }
}
