package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.net.PeerUrls;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Picks the URL at which to dial a peer, advancing to the next one on failure. Corresponds to etcd's {@code urlPicker}.
 * Thread-safe.
 */
public final class UrlPicker {
    private final AtomicReference<Choice> choice;
    private final UrlFallback fallback = new UrlFallback();

    private record Choice(List<URI> urls, int picked) {
        URI url() {
            return urls.get(picked);
        }
    }

    /** @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL */
    public UrlPicker(List<URI> urls) {
        choice = new AtomicReference<>(new Choice(PeerUrls.check(urls), 0));
    }

    /** Returns the URL to dial. */
    public URI pick() {
        URI advertised = fallback.active();
        return advertised == null ? choice.get().url() : advertised;
    }

    /** Advances to the next URL after a failure, unless the failed URL is no longer the current one. */
    public void unreachable(URI url) {
        choice.updateAndGet(
                now -> now.url().equals(url) ? new Choice(now.urls, (now.picked + 1) % now.urls.size()) : now);
    }

    /**
     * Records a failed dial. Unlike a failed post, this also ends the use of an advertised URL, because only dials can
     * resume it.
     */
    void dialFailed(URI url) {
        if (url.equals(fallback.active())) {
            fallback.reset();
        }
        unreachable(url);
    }

    /** Stops using the advertised URL, and picks a configured URL at which the peer has responded. */
    void returnTo(URI url) {
        choice.updateAndGet(now -> now.urls.contains(url) ? new Choice(now.urls, now.urls.indexOf(url)) : now);
        fallback.reset();
    }

    /**
     * Replaces the URLs and picks the first, unless the list is unchanged.
     *
     * @return whether a URL was added or removed
     */
    public boolean update(List<URI> urls) {
        List<URI> checked = PeerUrls.check(urls);
        Choice before = choice.getAndUpdate(now -> now.urls.equals(checked) ? now : new Choice(checked, 0));
        boolean hasMoved = !Set.copyOf(before.urls).equals(Set.copyOf(checked));
        if (hasMoved) {
            fallback.reset();
        }
        return hasMoved;
    }

    /** Records the URLs that the peer advertises; see {@link UrlFallback}. */
    public void advertised(List<URI> urls) {
        fallback.advertised(urls);
    }

    /** Records a successful dial. */
    void reached(URI url) {
        if (urls().contains(url)) {
            fallback.reached();
        }
    }

    /** Records that a dial either reached no server or reached the wrong member. */
    void missed(URI url) {
        if (urls().contains(url)) {
            fallback.missed(urls());
        }
    }

    /** Returns the configured URLs in order. */
    public List<URI> urls() {
        return choice.get().urls();
    }
}
