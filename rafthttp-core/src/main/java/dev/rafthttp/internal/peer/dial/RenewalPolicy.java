package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.internal.concurrent.Backoff;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Computes what a lane's dialed stream should be. A stream is renewed when it differs from that specification or has
 * reached its maximum age (ADR 8). The two fallbacks, batches and an advertised URL, are desired only for a limited
 * time, so the same rule ends them. The peer's mailbox owns the state.
 */
final class RenewalPolicy {
    /** Maximum age of a stream whose mode no renewal has confirmed. It is short because the mode may be wrong. */
    private static final long UNCONFIRMED_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    // Bounds of the interval between attempts to replace batches with a stream. Reconfiguring a proxy takes minutes.
    private static final long MIN_BATCHES_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long MAX_BATCHES_NANOS = TimeUnit.MINUTES.toNanos(4);

    /** Interval between attempts to leave an advertised URL. Raft usually delivers the peer's new URL sooner. */
    private static final long ADVERTISED_URL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PeerEnvironment environment;
    private final Connector connector;
    private final DialTarget peer;
    private final Backoff streamAttempts;

    private boolean usesBatches;
    private boolean isModeConfirmed;
    private long urlAttemptNanos;
    private int urlAttempts;

    RenewalPolicy(PeerEnvironment environment, Connector connector, DialTarget peer) {
        this.environment = environment;
        this.connector = connector;
        this.peer = peer;
        this.streamAttempts = new Backoff(MIN_BATCHES_NANOS, MAX_BATCHES_NANOS, environment.random());
    }

    /** Returns the specification for a lane that has no stream. */
    ConnectionSpec initial() {
        return spec(peer.urls().pick(), usesBatches);
    }

    /** Returns the specification of the stream that should replace an open one, or null if it needs no renewal. */
    @Nullable ConnectionSpec replacement(Dial dial) {
        List<URI> urls = peer.urls().urls();
        ConnectionSpec desired = urls.contains(dial.spec.url()) || now() - urlAttemptNanos < 0
                ? spec(dial.spec.url(), dial.spec.isBatched() && !dial.isExpired)
                : spec(urls.get(urlAttempts % urls.size()), false);
        return dial.isExpired || !desired.equals(dial.spec) ? desired : null;
    }

    /** Returns why a stream may no longer lead to the peer and cannot wait for a replacement, or null if it can. */
    @Nullable String invalidReason(Dial dial) {
        URI url = dial.spec.url();
        Set<URI> urls = Set.copyOf(peer.urls().urls());
        if (!urls.contains(url) && !urls.equals(dial.configuredUrls)) {
            return "the peer's URLs have changed and do not include " + url;
        }
        return expectedNames(url).equals(dial.spec.peerNames())
                ? null
                : "the peer's certificate name has changed from " + String.join(" or ", dial.spec.peerNames());
    }

    /**
     * Adopts the mode of a stream that has opened, and sets its maximum age.
     *
     * @param replaced the stream that it renews, if any
     */
    void opened(Dial dial, @Nullable Dial replaced) {
        peer.mailbox().assertCurrent();
        if (dial.spec.isBatched()) {
            isModeConfirmed &= usesBatches;
        } else {
            isModeConfirmed = dial.isProxied() && (replaced != null || (isModeConfirmed && !usesBatches));
            streamAttempts.reset();
        }
        usesBatches = dial.spec.isBatched();
        limitAge(dial);
        if (!peer.urls().urls().contains(dial.spec.url())) {
            if (replaced == null) {
                urlAttemptNanos = now() + ADVERTISED_URL_NANOS;
            }
            dial.reviewAfter(urlAttemptNanos - now());
        }
    }

    /** Extends the fallback, if any, that a failed renewal of {@code dial} has tried to end. */
    void renewalFailed(Dial dial, ConnectionSpec tried) {
        peer.mailbox().assertCurrent();
        if (!tried.url().equals(dial.spec.url())) {
            urlAttempts++;
            urlAttemptNanos = now() + ADVERTISED_URL_NANOS;
            dial.reviewAfter(ADVERTISED_URL_NANOS);
        } else if (dial.spec.isBatched() && dial.isExpired) {
            isModeConfirmed = true;
            limitAge(dial);
        }
    }

    /** Returns to streams, because the peer does not support batches. */
    void batchesUnsupported() {
        peer.mailbox().assertCurrent();
        usesBatches = false;
    }

    private void limitAge(Dial dial) {
        if (!dial.spec.isBatched() && !dial.isProxied()) {
            return;
        }
        // Jitter keeps the two lanes from renewing their streams at the same time.
        if (!isModeConfirmed) {
            dial.expireAfter(Backoff.jitter(UNCONFIRMED_AGE_NANOS, environment.random()));
        } else if (dial.spec.isBatched()) {
            dial.expireAfter(streamAttempts.nextNanos());
        } else {
            // Leave at least a tenth of the age for the renewal itself.
            long age = environment.config().timers().proxiedStreamAge().toNanos();
            dial.expireAfter(age - Backoff.jitter(age / 5, environment.random()) - (now() - dial.startNanos));
        }
    }

    private ConnectionSpec spec(URI url, boolean isBatched) {
        return new ConnectionSpec(url, expectedNames(url), connector.certificates(url), isBatched);
    }

    private List<String> expectedNames(URI url) {
        return environment
                .config()
                .tls()
                .map(tls -> tls.binding().expectedNames(peer.id(), List.of(url)))
                .orElse(List.of());
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }
}
