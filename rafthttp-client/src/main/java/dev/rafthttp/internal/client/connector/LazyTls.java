package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.internal.tls.JvmTrust;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.client.Origin;

/**
 * The JVM's default TLS configuration, loaded on the first {@code https} dial instead of at client startup. Reading the
 * default trust store accounts for a tenth of a relay's startup time, and relays do not need it. Thread-safe.
 */
final class LazyTls extends AnyHostTls {
    private boolean ready;

    LazyTls() {
        super(false);
    }

    @Override
    SSLContext newContext(Origin origin, CertificateCheck ofHost) {
        return JvmTrust.newContext(ofHost);
    }

    /** Defers initialization to {@link #makeReady}. */
    @Override
    protected void doStart() {}

    /** Initializes the factory. Must be called before first use; idempotent. */
    synchronized void makeReady() {
        if (!ready) {
            try {
                super.doStart();
            } catch (Exception e) {
                throw new IllegalStateException("the JVM's TLS cannot be used", e);
            }
            ready = true;
        }
    }
}
