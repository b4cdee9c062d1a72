package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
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
 * Closes connections whose peer certificates are no longer trusted after a TLS reload, because the certificate was
 * revoked or its CA was removed. Called each time the TLS files are checked for changes, and never concurrently.
 */
public final class TrustSweep implements Consumer<TlsMaterial> {
    private static final Logger LOG = LoggerFactory.getLogger(TrustSweep.class);

    /**
     * The number of sweeps after each reload. Repeated sweeps catch handshakes that started with the old certificates
     * and completed after the reload.
     */
    private static final int SWEEPS = 10;

    /** Minimum interval between sweeps, regardless of how often the files are checked. */
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Supplier<Collection<EndPoint>> connections;
    private final boolean outbound;
    private final Clock clock;
    private TlsMaterial last;
    private int remainingSweeps;
    private long dueNanos;

    /**
     * Creates a sweep with the current TLS material as its baseline.
     *
     * @param connections supplies the open connections
     * @param outbound true for outbound connections, false for inbound connections
     * @param files supplies the trust material
     */
    public TrustSweep(Supplier<Collection<EndPoint>> connections, boolean outbound, TlsReloader files) {
        this.connections = connections;
        this.outbound = outbound;
        this.clock = files.clock();
        this.last = files.material();
    }

    @Override
    public void accept(TlsMaterial material) {
        long time = clock.nanoTime();
        if (!material.equals(last)) {
            last = material;
            remainingSweeps = SWEEPS;
            dueNanos = time;
        }
        if (remainingSweeps > 0 && time - dueNanos >= 0) {
            remainingSweeps--;
            dueNanos = time + INTERVAL_NANOS;
            connections.get().forEach(each -> closeUnlessTrusted(each, material));
        }
    }

    private void closeUnlessTrusted(EndPoint connection, TlsMaterial material) {
        Optional<String> reason = connection.getConnection() instanceof SslConnection tls
                ? chainOf(tls).flatMap(chain -> material.rejection(chain, outbound))
                : Optional.empty();
        if (reason.isPresent()) {
            LOG.warn(
                    "closed connection {} {} because the peer certificate is no longer trusted: {}",
                    outbound ? "to" : "from",
                    connection.getRemoteSocketAddress(),
                    reason.get());
            connection.close();
        }
    }

    /** Returns the peer's certificate chain, or empty if the handshake is incomplete or the peer presented none. */
    private static Optional<X509Certificate[]> chainOf(SslConnection tls) {
        try {
            return Optional.of(
                    (X509Certificate[]) tls.getSSLEngine().getSession().getPeerCertificates());
        } catch (SSLPeerUnverifiedException none) {
            return Optional.empty();
        }
    }
}
