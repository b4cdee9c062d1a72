package dev.rafthttp.internal.peer;

import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to dial a peer at a URL that it advertises instead of a configured one. Thread-safe.
 *
 * <p>In the push dialect, a member that has missed the leader's move responds to the old URL, and so never receives the
 * entry with the new one. But the URLs also differ when a proxy is in between, which must not be bypassed. So the
 * fallback is off from the moment a configured URL works until the peer advertises other URLs than before.
 */
final class UrlFallback {
    /** Two for each stream. One may have been dialed before the peer was listening. */
    static final int FAILURES = 4;

    private List<URI> advertised = List.of();
    private boolean isConfigurationProven;
    private int failures;
    private int next;
    private volatile @Nullable URI active;

    /** Returns the URL to dial instead of the configured ones; null if there is none. */
    @Nullable URI active() {
        return active;
    }

    synchronized void advertised(List<URI> urls) {
        if (!urls.equals(advertised)) {
            isConfigurationProven &= advertised.isEmpty();
            advertised = urls;
            reset();
        }
    }

    /** Records a stream at a configured URL. */
    synchronized void reached() {
        isConfigurationProven = true;
        reset();
    }

    /** Records a dial to a configured URL that reached no server, or the wrong member. */
    synchronized void missed(List<URI> configured) {
        boolean hasMoved = !isConfigurationProven
                && !advertised.isEmpty()
                && advertised.stream().noneMatch(configured::contains);
        if (hasMoved && active == null && ++failures >= FAILURES) {
            next = (next + 1) % advertised.size();
            active = advertised.get(next);
        }
    }

    /** Returns to the configured URLs. */
    synchronized void reset() {
        active = null;
        failures = 0;
    }
}
