package dev.rafthttp.internal.client.connector;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.internal.tls.JvmTrust;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.client.Origin;

/**
 * The JVM's default TLS configuration, loaded on the first {@code https} dial instead of at client startup. Reading the
 * default trust store accounts for a tenth of a relay's startup time, and relays do not need it. Thread-safe.
 */
final class LazyTls extends AnyHostTls {
    @GuardedBy("this") private boolean initialized;

    LazyTls() {
        super(false);
    }

    @Override
    SSLContext newContext(Origin origin, CertificateCheck hostCheck) {
        return JvmTrust.newContext(hostCheck);
    }

    /** Defers initialization to {@link #initialize}. */
    @Override
    protected void doStart() {}

    /** Initializes the factory. Must be called before first use; idempotent. */
    synchronized void initialize() {
        if (!initialized) {
            try {
                super.doStart();
            } catch (Exception e) {
                throw new IllegalStateException("failed to initialize the default TLS context", e);
            }
            initialized = true;
        }
    }
}
