package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.net.PeerUrls;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Picks one of a peer's URLs to dial. It stays with a URL until that fails, then picks the next; etcd's
 * {@code urlPicker}. Any thread.
 */
public final class UrlPicker {
    private final AtomicReference<Choice> choice;
    private final UrlFallback fallback = new UrlFallback();

    private record Choice(List<URI> urls, int picked) {
        URI url() {
            return urls.get(picked);
        }
    }

    /** @throws IllegalArgumentException if there is no URL, or one is not of the form {@code http://host:port} */
    public UrlPicker(List<URI> urls) {
        choice = new AtomicReference<>(new Choice(PeerUrls.check(urls), 0));
    }

    /** The URL to dial now. */
    public URI pick() {
        URI advertised = fallback.active();
        return advertised == null ? choice.get().url() : advertised;
    }

    /** A dial of a URL has failed. Picks the next one, unless another one has been picked already. */
    public void unreachable(URI url) {
        if (url.equals(fallback.active())) {
            fallback.reset();
        }
        choice.updateAndGet(
                now -> now.url().equals(url) ? new Choice(now.urls, (now.picked + 1) % now.urls.size()) : now);
    }

    /** Replaces the URLs and picks the first. */
    public void update(List<URI> urls) {
        choice.set(new Choice(PeerUrls.check(urls), 0));
        fallback.reset();
    }

    /** Records the URLs that the peer advertises; see {@link UrlFallback}. */
    public void advertised(List<URI> urls) {
        fallback.advertised(urls);
    }

    /** Records the stream that a dial has opened. */
    void reached(URI url) {
        if (urls().contains(url)) {
            fallback.reached();
        }
    }

    /** Records a dial that found nobody, or another member. */
    void missed(URI url) {
        if (urls().contains(url)) {
            fallback.missed(urls());
        }
    }

    /** All URLs, in the order of configuration. */
    public List<URI> urls() {
        return choice.get().urls();
    }
}
