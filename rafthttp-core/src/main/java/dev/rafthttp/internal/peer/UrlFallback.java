package dev.rafthttp.internal.peer;

import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to dial a peer at its advertised URL instead of a configured one. Thread-safe.
 *
 * <p>In the push dialect, a member that missed a change of the leader's URL keeps sending its responses to the old URL,
 * and so never receives the log entry with the new URL. Falling back to the advertised URL solves this. However, the
 * advertised and configured URLs also differ if the peer is behind a proxy, which must not be bypassed. Once a
 * configured URL has worked, the fallback is therefore disabled until the peer's advertised URLs change.
 */
final class UrlFallback {
    /**
     * The number of failed dials that triggers the fallback. This allows two attempts per stream, because the first
     * attempt may fail simply because the peer has not started yet.
     */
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

    /** Records a successful dial to a configured URL. */
    synchronized void reached() {
        isConfigurationProven = true;
        reset();
    }

    /** Records that a dial to a configured URL either reached no server or reached the wrong member. */
    synchronized void missed(List<URI> configured) {
        boolean hasMoved = !isConfigurationProven
                && !advertised.isEmpty()
                && advertised.stream().noneMatch(configured::contains);
        if (hasMoved && active == null && ++failures >= FAILURES) {
            next = (next + 1) % advertised.size();
            active = advertised.get(next);
        }
    }

    /** Switches back to the configured URLs. */
    synchronized void reset() {
        active = null;
        failures = 0;
    }
}
