package dev.rafthttp.internal.peer;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.peer.Connector.Passage;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RejectionResponse;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses between a push stream and {@linkplain BatchSender batches} for one lane. If a proxy is suspected, this class
 * tests whether the proxy supports streaming, and switches between the two modes without losing messages. It also
 * closes each proxied stream before the proxy's timeout expires. The peer's mailbox owns the state.
 */
final class ProxyDetector {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyDetector.class);

    /**
     * Initial interval between streaming trials; it doubles after each trial. More frequent trials would not help,
     * because reconfiguring a proxy takes minutes.
     */
    private static final long MIN_TRIAL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long MAX_TRIAL_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(4);

    private final PeerEnvironment environment;
    private final Connector connector;
    private final MemberId peer;
    private final StreamType type;
    private final ProxiedStreamAge maxAge;

    private boolean usesBatches;
    private Passage lastPassage = Passage.CLEAR;
    private long nextTrialNanos;
    private long trialIntervalNanos = MIN_TRIAL_INTERVAL_NANOS;

    ProxyDetector(PeerEnvironment environment, Connector connector, MemberId peer, StreamType type) {
        this.environment = environment;
        this.connector = connector;
        this.peer = peer;
        this.type = type;
        this.maxAge = new ProxiedStreamAge(
                environment.config().timers().proxiedStreamAge().toNanos());
        this.nextTrialNanos = environment.scheduler().nanoTime();
    }

    boolean usesBatches() {
        return usesBatches;
    }

    void opened(Dial dial) {
        usesBatches = dial.isBatched;
        if (dial.isProxied()) {
            long nanos = maxAge.maxNanos(dial.openedNanos);
            // Add jitter so that the two lanes do not reopen their streams at the same time.
            dial.schedule(nanos - environment.random().nextLong(nanos / 5 + 1), dial::finish);
        }
        if (dial.isBatched || dial.isProxied()) {
            scheduleTrial(dial);
        } else {
            // Reset the trial schedule, so that streaming is retested promptly if a slow dial later causes a fallback
            // to batches.
            nextTrialNanos = dial.openedNanos;
            trialIntervalNanos = MIN_TRIAL_INTERVAL_NANOS;
            recordPassage(dial.url, Passage.CLEAR);
        }
    }

    void ended(Dial dial, long ageNanos, boolean isGraceful) {
        if (!dial.isProxied()) {
            return;
        }
        if (isGraceful) {
            maxAge.renewed(ageNanos);
        } else if (maxAge.lost(ageNanos, environment.scheduler().nanoTime())) {
            LOG.info(
                    "a proxy appears to close the {} stream to peer {} after {} ms;"
                            + " future streams will be reopened before that timeout",
                    type.label(),
                    peer,
                    TimeUnit.NANOSECONDS.toMillis(ageNanos));
        }
    }

    /** Switches back to streams if the response suggests that the peer no longer supports batches. */
    void rejected(RaftTransportException cause) {
        if (cause.getCause() instanceof RejectionResponse response
                && !isRejectedByMember(cause)
                && !RejectionReason.meansUnavailable(response.status())) {
            usesBatches = false;
        }
    }

    /**
     * Returns whether a dial was rejected by a cluster member, rather than by a proxy. Rejections for an unknown path
     * or method are excluded.
     */
    static boolean isRejectedByMember(RaftTransportException cause) {
        if (!(cause.getCause() instanceof RejectionResponse response)) {
            return false;
        }
        boolean isUnknownPath = response.status() == RejectionReason.METHOD_NOT_ALLOWED.status()
                || (response.status() == RejectionReason.NOT_FOUND.status()
                        && !response.body().startsWith(RejectionReason.SENDER_NOT_FOUND.text()));
        return response.header(Protocol.CLUSTER_ID) != null && !isUnknownPath;
    }

    private void scheduleTrial(Dial dial) {
        dial.schedule(nextTrialNanos - environment.scheduler().nanoTime(), () -> {
            nextTrialNanos = environment.scheduler().nanoTime() + trialIntervalNanos;
            trialIntervalNanos = Math.min(2 * trialIntervalNanos, MAX_TRIAL_INTERVAL_NANOS);
            connector.tryStream(dial.url, passage -> dial.post(() -> onTrial(dial, passage)));
        });
    }

    private void onTrial(Dial dial, Passage passage) {
        if (passage != Passage.UNKNOWN) {
            recordPassage(dial.url, passage);
            usesBatches = passage != Passage.CLEAR;
        }
        if (usesBatches != dial.isBatched) {
            dial.finish();
        } else if (dial.isBatched) {
            scheduleTrial(dial);
        }
    }

    private void recordPassage(URI url, Passage passage) {
        // Both lanes use the same network path, so only the message lane logs the change.
        if (passage == lastPassage || type != StreamType.MESSAGE) {
            return;
        }
        lastPassage = passage;
        if (passage == Passage.CLEAR) {
            LOG.info("switching back to streams for peer {} at {}", peer, url);
        } else {
            LOG.warn(
                    "sending batches instead of streaming to peer {} at {} because a proxy {}",
                    peer,
                    url,
                    passage == Passage.DELAYED
                            ? "delays streams; for HAProxy, set 'option http-no-delay'"
                            : "buffers streams; for nginx, set 'proxy_http_version 1.1', 'proxy_request_buffering off'"
                                    + " and 'client_max_body_size 0'"
                                    + " (Apache httpd cannot be configured for streaming)");
        }
    }
}
