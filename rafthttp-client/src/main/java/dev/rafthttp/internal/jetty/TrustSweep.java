package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.util.Clock;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the connections of peers whose certificates are no longer trusted after the files of peer TLS have changed:
 * they are revoked, or their CA was removed. Called after each check of the files, one call at a time.
 */
public final class TrustSweep implements Consumer<TlsMaterial> {
    private static final Logger LOG = LoggerFactory.getLogger(TrustSweep.class);

    /**
     * A handshake that began with the earlier files may end after the change. No handshake takes as long as this many
     * sweeps.
     */
    private static final int SWEEPS = 10;

    /** The files may be checked more often than that. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Supplier<Collection<EndPoint>> connections;
    private final boolean areDialled;
    private final Clock clock;
    private TlsMaterial last;
    private int left;
    private long dueNanos;

    /**
     * Begins with what is trusted now.
     *
     * @param connections gives the open connections
     * @param areDialled whether this member dialled them; otherwise the peers did
     * @param files say what is trusted
     */
    public TrustSweep(Supplier<Collection<EndPoint>> connections, boolean areDialled, TlsReloader files) {
        this.connections = connections;
        this.areDialled = areDialled;
        this.clock = files.clock();
        this.last = files.material();
    }

    @Override
    public void accept(TlsMaterial now) {
        long time = clock.nanoTime();
        if (!now.equals(last)) {
            last = now;
            left = SWEEPS;
            dueNanos = time;
        }
        if (left > 0 && time - dueNanos >= 0) {
            left--;
            dueNanos = time + PAUSE_NANOS;
            connections.get().forEach(each -> closeUnlessTrusted(each, now));
        }
    }

    private void closeUnlessTrusted(EndPoint connection, TlsMaterial now) {
        Optional<String> refusal = connection.getConnection() instanceof SslConnection tls
                ? chainOf(tls).flatMap(chain -> now.refusal(chain, areDialled))
                : Optional.empty();
        if (refusal.isPresent()) {
            LOG.warn(
                    "closed a connection {} {}, because its certificate is no longer trusted: {}",
                    areDialled ? "to" : "from",
                    connection.getRemoteSocketAddress(),
                    refusal.get());
            connection.close();
        }
    }

    /** Empty before the end of the handshake, and if the peer has shown no certificate. */
    private static Optional<X509Certificate[]> chainOf(SslConnection tls) {
        try {
            return Optional.of(
                    (X509Certificate[]) tls.getSSLEngine().getSession().getPeerCertificates());
        } catch (SSLPeerUnverifiedException none) {
            return Optional.empty();
        }
    }
}
