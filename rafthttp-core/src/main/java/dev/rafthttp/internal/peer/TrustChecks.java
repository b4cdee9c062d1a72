package dev.rafthttp.internal.peer;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds the certificate checks for the streams that a peer has dialed. A check closes its stream if the certificate is
 * no longer trusted. Thread-safe.
 */
public final class TrustChecks {
    private final Set<Runnable> checks = ConcurrentHashMap.newKeySet();

    /** Registers a check and runs it. The returned task unregisters it. */
    public Runnable add(Runnable check) {
        checks.add(check);
        check.run();
        return () -> checks.remove(check);
    }

    /** Runs all checks. Call when the peer's URLs, its name or the TLS files may have changed. */
    public void runAll() {
        checks.forEach(Runnable::run);
    }
}
