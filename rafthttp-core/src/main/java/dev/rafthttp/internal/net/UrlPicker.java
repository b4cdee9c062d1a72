package dev.rafthttp.internal.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.URI;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Picks the URL at which to dial a peer, advancing to the next one on failure. Corresponds to etcd's {@code urlPicker}.
 * Thread-safe.
 *
 * <p>In the push dialect, a member that missed a change of the leader's URL keeps sending its responses to the old URL,
 * and so never receives the log entry with the new URL. Falling back to the advertised URL solves this. However, the
 * advertised and configured URLs also differ if the peer is behind a proxy, which must not be bypassed. Once a
 * configured URL has worked, the fallback is therefore disabled until the peer's advertised URLs change.
 */
public final class UrlPicker {
    /**
     * The number of failed dials that triggers the fallback. This allows two attempts per stream, because the first
     * attempt may fail simply because the peer has not started yet.
     */
    public static final int FALLBACK_FAILURES = 4;

    private final boolean requiresHttps;

    private volatile List<URI> urls;

    /** The configured URLs that take turns, into which {@link #index} points. */
    @GuardedBy("this") private List<URI> candidates;

    @GuardedBy("this") private int index;

    @GuardedBy("this") private List<URI> advertised = List.of();

    @GuardedBy("this") private boolean isConfigurationProven;

    @GuardedBy("this") private int failures;

    @GuardedBy("this") private int fallbacks;

    /** The advertised URL that is dialed instead of the configured ones, if any. */
    @GuardedBy("this") private @Nullable URI fallback;

    /**
     * @param requiresHttps whether to skip {@code http} URLs, such as the old ones in a replayed log
     * @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL
     */
    public UrlPicker(List<URI> urls, boolean requiresHttps) {
        this.requiresHttps = requiresHttps;
        this.urls = PeerUrls.check(urls);
        candidates = candidatesOf(this.urls);
    }

    /** Keeps the URLs if none is usable. The HTTP client rejects them, and that failure reaches the log and Raft. */
    private List<URI> candidatesOf(List<URI> all) {
        List<URI> usable = all.stream()
                .filter(url -> !requiresHttps || url.getScheme().equals("https"))
                .toList();
        return usable.isEmpty() ? all : usable;
    }

    /** Returns the URL to dial. */
    public synchronized URI pick() {
        return fallback == null ? candidates.get(index) : fallback;
    }

    /** Returns the configured URLs in order. */
    public List<URI> urls() {
        return urls;
    }

    /** Advances to the next configured URL after a failure, unless the failed URL is no longer the current one. */
    public synchronized void unreachable(URI url) {
        if (url.equals(candidates.get(index))) {
            index = (index + 1) % candidates.size();
        }
    }

    /** Records a failed dial. Unlike a failed post, this ends a fallback, because only dials can resume one. */
    public synchronized void dialFailed(URI url) {
        if (url.equals(fallback)) {
            endFallback();
        }
        unreachable(url);
    }

    /**
     * Replaces the URLs and picks the first, unless the list is unchanged. Reordering does not end a fallback.
     *
     * @return whether a URL was added or removed
     */
    public synchronized boolean update(List<URI> changed) {
        List<URI> checked = PeerUrls.check(changed);
        boolean hasMoved = !Set.copyOf(urls).equals(Set.copyOf(checked));
        if (hasMoved) {
            endFallback();
        }
        if (!urls.equals(checked)) {
            index = 0;
        }
        urls = checked;
        candidates = candidatesOf(checked);
        return hasMoved;
    }

    /** Records the URLs that the peer advertises. */
    public synchronized void advertised(List<URI> latest) {
        if (!latest.equals(advertised)) {
            isConfigurationProven &= advertised.isEmpty();
            advertised = latest;
            endFallback();
        }
    }

    /** Records a successful dial. */
    public synchronized void reached(URI url) {
        if (candidates.contains(url)) {
            isConfigurationProven = true;
            if (fallback != null) {
                index = candidates.indexOf(url);
            }
            endFallback();
        }
    }

    /** Records that a dial either reached no server or reached the wrong member. */
    public synchronized void missed(URI url) {
        if (mayHaveMoved() && urls.contains(url) && fallback == null && ++failures >= FALLBACK_FAILURES) {
            fallback = advertised.get(++fallbacks % advertised.size());
        }
    }

    /** Returns whether failed dials would lead to another URL. */
    public synchronized boolean hasAlternative() {
        return candidates.size() > 1 || mayHaveMoved();
    }

    @GuardedBy("this") private boolean mayHaveMoved() {
        return !isConfigurationProven
                && !advertised.isEmpty()
                && advertised.stream().noneMatch(urls::contains);
    }

    @GuardedBy("this") private void endFallback() {
        fallback = null;
        failures = 0;
    }
}
