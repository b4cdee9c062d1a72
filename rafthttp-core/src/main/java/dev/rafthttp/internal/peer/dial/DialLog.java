package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.peer.dial.Connector.Certificates;
import dev.rafthttp.internal.peer.dial.RedialPolicy.Reason;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs how one lane's dialed stream changes. {@code OutageLog} logs failed dials. The peer's mailbox owns the state. */
final class DialLog {
    private static final Logger LOG = LoggerFactory.getLogger(StreamDialer.class);

    private final DialTarget peer;
    private final StreamType type;
    private final RateLimitedLogger renewalLog;
    private boolean hasLoggedBatches;

    DialLog(DialTarget peer, StreamType type, Clock clock) {
        this.peer = peer;
        this.type = type;
        this.renewalLog = new RateLimitedLogger(StreamDialer.class, clock::nanoTime);
    }

    void scheduled(long delayNanos, Reason reason) {
        LOG.debug(
                "dialing the {} stream to peer {} in {} ms: {}",
                type.label(),
                peer.id(),
                TimeUnit.NANOSECONDS.toMillis(delayNanos),
                reason);
    }

    void unexpected(Throwable e) {
        LOG.error("unexpected error while dialing the {} stream to peer {}", type.label(), peer.id(), e);
    }

    /** @param previous the certificates of the previous stream, if there was one that had any */
    void opened(ConnectionSpec spec, @Nullable Certificates previous, boolean isRenewal) {
        if (previous != null && !previous.equals(spec.certificates())) {
            String certificates = Objects.toString(spec.certificates(), "no certificates");
            LOG.info("reopened the {} stream with peer {} using {}", type.label(), peer.id(), certificates);
        }
        if (hasLoggedBatches && !spec.isBatched()) {
            hasLoggedBatches = false;
            LOG.info("switching back to streams for peer {} at {}", peer.id(), spec.url());
        }
        List<URI> urls = peer.urls().urls();
        if (!isRenewal && type == StreamType.MESSAGE && !urls.contains(spec.url())) {
            LOG.warn("peer {} is unreachable at {}; using its advertised URL {}", peer.id(), urls, spec.url());
        }
    }

    /** Logs that the lane keeps using batches, once until a stream opens. */
    void blockedByProxy(Dial dial) {
        // Both lanes use the same network path, so only one logs it.
        if (!hasLoggedBatches && type == StreamType.MESSAGE) {
            hasLoggedBatches = true;
            LOG.warn(
                    "sending batches instead of streaming to peer {} at {} because a proxy {}",
                    peer.id(),
                    dial.spec.url(),
                    dial.wasAcknowledged()
                            ? "delays streams; for HAProxy, set 'option http-no-delay'"
                            : "buffers streams; for nginx, set 'proxy_http_version 1.1', 'proxy_request_buffering off'"
                                    + " and 'client_max_body_size 0'"
                                    + " (Apache httpd cannot be configured for streaming)");
        }
    }

    void kept(RaftTransportException cause) {
        LOG.debug("keeping the {} stream with peer {}: {}", type.label(), peer.id(), cause.getMessage());
    }

    void cannotRenew(RaftTransportException cause) {
        renewalLog.warn("cannot renew the {} stream with peer {}: {}", type.label(), peer.id(), cause.getMessage());
    }

    void closingServed(Certificates next) {
        LOG.info(
                "closing the {} stream to peer {} so that the peer redials; new connections use {}",
                type.label(),
                peer.id(),
                next);
    }
}
