package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.internal.tls.TrustedCa;
import java.io.IOException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS to a server whose certificate must be of certain CAs. Their file is read again for every connection; if it cannot
 * be used, the last CAs stay. Any thread.
 */
public final class FollowedCa extends SslContextFactory.Client {
    private static final Logger LOG = LoggerFactory.getLogger(FollowedCa.class);

    // Both are guarded by this.
    private TrustedCa trusted;
    private String complaint = "";

    public FollowedCa(TrustedCa trusted) {
        this.trusted = trusted;
        setSslContext(trusted.newContext());
    }

    @Override
    public SSLEngine newSSLEngine(String host, int port) {
        follow();
        return super.newSSLEngine(host, port);
    }

    private synchronized void follow() {
        try {
            Optional<TrustedCa> changed = trusted.changed();
            complaint = "";
            if (changed.isPresent()) {
                trusted = changed.get();
                // Without the sessions of the old one, which could be resumed without a new check.
                SSLContext context = trusted.newContext();
                reload(same -> same.setSslContext(context));
                LOG.info("new connections trust {}, which have changed", trusted);
            }
        } catch (IOException e) {
            complainOnce(e.toString());
        } catch (Exception e) {
            throw new IllegalStateException(trusted + " cannot be used", e);
        }
    }

    private void complainOnce(String problem) {
        if (!problem.equals(complaint)) {
            complaint = problem;
            LOG.warn("{} cannot be read again: {}; the last ones stay", trusted, problem);
        }
    }
}
