package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.peer.Connector.Certificates;
import dev.rafthttp.internal.peer.Dial.State;
import dev.rafthttp.internal.util.RateLimitedLogger;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reopens a lane's streams when the TLS certificates have changed or the TLS keys approach their usage limit. No
 * messages are lost or reordered (ADR 6). The old stream is closed only if the peer accepts the new certificates. The
 * peer's mailbox owns the state.
 *
 * <p>A push stream is closed gracefully once a probe has verified the certificates. In etcd's dialect, only the peer
 * can close a stream without losing messages. The new stream is therefore dialed first, which makes the peer close the
 * old one.
 */
final class StreamRenewer {
    private static final Logger LOG = LoggerFactory.getLogger(StreamRenewer.class);

    /**
     * Maximum number of periodic checks to skip after a failed renewal. The number doubles with each consecutive
     * failure.
     */
    private static final int MAX_SKIPPED_CHECKS = 8;

    private final PeerEnvironment environment;
    private final Connector connector;
    private final Peer peer;
    private final StreamType type;
    private final BiConsumer<Dial, Consumer<RaftTransportException>> dialSuccessor;
    private final RateLimitedLogger failureLog;

    /** Certificates of the last stream that this member dialed and the peer accepted. */
    private @Nullable Certificates dialed;

    /** The certificates presumed to be in use on the stream dialed by the peer. */
    private @Nullable Certificates served;

    private int backoffChecks;
    private int checksToSkip;

    /**
     * @param dialSuccessor dials a replacement stream in etcd's dialect, and passes any failure to the given callback
     */
    StreamRenewer(
            PeerEnvironment environment,
            Connector connector,
            Peer peer,
            StreamType type,
            BiConsumer<Dial, Consumer<RaftTransportException>> dialSuccessor) {
        this.environment = environment;
        this.connector = connector;
        this.peer = peer;
        this.type = type;
        this.dialSuccessor = dialSuccessor;
        this.failureLog = new RateLimitedLogger(StreamRenewer.class, environment.scheduler()::nanoTime);
    }

    void dialing(Dial dial) {
        if (served == null) {
            served = dial.certificates;
        }
    }

    void opened(Dial dial) {
        if (dialed != null && !dialed.equals(dial.certificates)) {
            LOG.info(
                    "reopened the {} stream with peer {} using {}",
                    type.label(),
                    peer.id(),
                    Objects.toString(dial.certificates, "no certificates"));
        }
        dialed = dial.certificates;
        backoffChecks = 0;
        checksToSkip = 0;
    }

    /** Starts a renewal because the TLS key limit is near. Called repeatedly until the stream has been replaced. */
    void nearKeyLimit(Dial dial) {
        if (dial.state == State.OPEN) {
            renew(dial, Duration.ZERO);
        }
    }

    /**
     * Starts a renewal after a random delay if new connections would use different certificates. Called periodically.
     */
    void renewIfOutdated(Dial dial, Duration maxDelay) {
        renewServed();
        Certificates latest = connector.certificates(dial.url);
        if (dial.state == State.OPEN && latest != null && !latest.equals(dial.certificates) && checksToSkip-- <= 0) {
            renew(dial, maxDelay);
        }
    }

    private void renew(Dial dial, Duration maxDelay) {
        dial.state = State.RENEWING;
        dial.schedule(environment.random().nextLong(maxDelay.toNanos() + 1), () -> {
            if (dial.state != State.RENEWING) {
                return;
            }
            if (peer.dialect() == Dialect.PUSH) {
                connector.verifyCertificates(
                        peer.urls().pick(),
                        failure ->
                                dial.post(() -> failure.ifPresentOrElse(cause -> failed(dial, cause), dial::finish)));
            } else {
                dialSuccessor.accept(dial, cause -> failed(dial, cause));
            }
        });
    }

    private void failed(Dial dial, RaftTransportException cause) {
        if (dial.state == State.RENEWING) {
            dial.state = State.OPEN;
        }
        backoffChecks = Math.min(Math.max(1, 2 * backoffChecks), MAX_SKIPPED_CHECKS);
        checksToSkip = backoffChecks;
        failureLog.warn(
                "cannot renew the {} stream with peer {}: {}", type.label(), peer.id(), cause.getMessage());
    }

    /**
     * Closes the stream that the peer has dialed, but only after a dial by this member has succeeded with the new
     * certificates.
     */
    private void renewServed() {
        if (peer.dialect() != Dialect.ETCD || !peer.isAttached(type) || dialed == null || dialed.equals(served)) {
            return;
        }
        served = dialed;
        // Close the stream from this side if the reader is etcd, which never renews its streams. Also close it if this
        // member is a relay, because a renewal by the reader would close both halves of the coupled stream.
        if (peer.duplicates().isDialedByEtcd(type) || !environment.hooks().isAutoDial(peer.id(), type)) {
            LOG.info(
                    "closing the {} stream to peer {} so that the peer redials; new connections use {}",
                    type.label(),
                    peer.id(),
                    dialed);
            peer.writer(type).finish();
        }
    }
}
