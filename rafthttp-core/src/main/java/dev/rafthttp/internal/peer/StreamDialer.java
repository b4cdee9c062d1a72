package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.error.ClusterMismatchException;
import dev.rafthttp.internal.error.IncompatibleVersionException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.peer.Dial.State;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RejectionResponse;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.spi.PeerEvent;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps one stream to or from a peer open, redialing with backoff. The stream carries this member's messages in the
 * push dialect, and the peer's messages in etcd's dialect. The peer's mailbox owns the state.
 */
final class StreamDialer {
    private static final Logger LOG = LoggerFactory.getLogger(StreamDialer.class);

    /**
     * Maximum value of the dial timeout multiplier. With the default settings, the dial timeout is at most 4 s, so a
     * peer that has moved is reached at its new address within 5 s.
     */
    private static final int MAX_TIMEOUT_MULTIPLIER = 4;

    /**
     * How often to probe the configured URLs while an advertised one is in use. Raft usually delivers the peer's new
     * URL before the first probe.
     */
    private static final long URL_FALLBACK_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** What happens when the current dial ends. */
    private enum Mode {
        REDIAL,
        /** Do not dial again until the relay's coupler requests it. */
        ON_REQUEST,
        /** Dial once more, because the coupler has requested it. */
        REQUESTED,
        CLOSED
    }

    private final PeerEnvironment environment;
    private final Timers timers;
    private final Connector connector;
    private final Peer peer;
    private final StreamType type;
    private final Backoff backoff;
    private final ProxyDetector proxies;
    private final StreamRenewer renewer;

    private Mode mode;
    private @Nullable Dial current;
    private Cancellable redialTimer = Cancellable.NONE;

    /**
     * Multiplier for the dial timeout; doubles each time a dial times out. With a fixed timeout, every dial to an
     * overloaded peer could be aborted before it is accepted.
     */
    private int timeoutMultiplier = 1;

    private volatile boolean isMisdirected;

    StreamDialer(PeerEnvironment environment, Connector connector, Peer peer, StreamType type) {
        this.environment = environment;
        this.timers = environment.config().timers();
        this.connector = connector;
        this.peer = peer;
        this.type = type;
        this.mode = environment.hooks().isAutoDial(peer.id(), type) ? Mode.REDIAL : Mode.ON_REQUEST;
        // In etcd's dialect, never redial faster than etcd does. Jitter can halve the delay, so double the minimum.
        long min = peer.dialect() == Dialect.PUSH
                ? timers.redial().min().toNanos()
                : 2 * timers.redial().pull().toNanos();
        this.backoff = new Backoff(min, Math.max(min, timers.redial().max().toNanos()), environment.random());
        this.proxies = new ProxyDetector(environment, connector, peer.id(), type);
        this.renewer = new StreamRenewer(environment, connector, peer, type, this::dialSuccessor);
    }

    /** Starts dialing, unless dials are triggered on demand by the coupler. */
    void start() {
        if (mode == Mode.REDIAL) {
            dial();
        }
    }

    /** Dials now, or after the current dial ends. */
    void dial() {
        if (current != null) {
            mode = mode == Mode.ON_REQUEST ? Mode.REQUESTED : mode;
        } else if (mode != Mode.CLOSED
                && (peer.dialect() == Dialect.PUSH || peer.inbox().isReceiving())) {
            redialTimer.cancel();
            open(newCurrent(peer.urls().pick(), proxies.usesBatches()), this::onRejected);
        }
    }

    private Dial newCurrent(URI url, boolean isBatched) {
        Dial dial = new Dial(url, isBatched, environment.scheduler(), peer.mailbox());
        dial.turn.complete(null);
        current = dial;
        return dial;
    }

    private void dialSuccessor(Dial old, Consumer<RaftTransportException> failed) {
        Dial next = new Dial(peer.urls().pick(), false, environment.scheduler(), peer.mailbox());
        old.successor = next;
        open(next, (dial, last, cause) -> {
            if (dial.equals(current)) {
                onRejected(dial, last, cause);
            } else {
                old.successor = null;
                failed.accept(cause);
            }
        });
    }

    private interface RejectionHandler {
        void rejected(Dial dial, State last, RaftTransportException cause);
    }

    private void open(Dial dial, RejectionHandler handler) {
        DialedStream.Listener listener = new DialedStream.Listener() {
            @Override
            public void opened() {
                dial.post(() -> onOpened(dial));
            }

            @Override
            public void lost() {
                dial.end(last -> onLost(dial, last == State.FINISHING));
            }

            @Override
            public void rejected(RaftTransportException cause) {
                dial.end(last -> {
                    if (mode != Mode.CLOSED) {
                        handler.rejected(dial, last, cause);
                    }
                });
            }

            @Override
            public void nearKeyLimit() {
                dial.post(() -> renewer.nearKeyLimit(dial));
            }

            @Override
            public boolean hasSuccessor() {
                return dial.successor != null;
            }
        };
        try {
            dial.peerNames = expectedNames(dial.url);
            dial.certificates = connector.certificates(dial.url);
            renewer.dialing(dial);
            DialedStream stream = dial.isBatched
                    ? connector.newBatches(type, dial.url, listener)
                    : connector.newStream(type, dial.url, listener, dial.turn);
            dial.stream = stream;
            long timeout =
                    peer.health().detector().dialNanos(timers.dialTimeout().toNanos() * timeoutMultiplier);
            dial.schedule(timeout, () -> {
                if (dial.state == State.DIALING) {
                    stream.dialTimedOut(TimeUnit.NANOSECONDS.toMillis(timeout));
                }
            });
            stream.open();
        } catch (RuntimeException | Error e) {
            FatalErrors.report(e);
            LOG.error("unexpected error while dialing the {} stream to peer {}", type.label(), peer.id(), e);
            listener.rejected(
                    new PeerUnreachableException("cannot dial peer " + peer.id() + ": " + Failures.brief(e), e));
        }
    }

    private void onOpened(Dial dial) {
        if (dial.state != State.DIALING) {
            return;
        }
        dial.state = State.OPEN;
        dial.openedNanos = environment.scheduler().nanoTime();
        isMisdirected = false;
        peer.urls().reached(dial.url);
        renewer.opened(dial);
        proxies.opened(dial);
        if (peer.dialect() == Dialect.PUSH && !isConfigured(dial.url)) {
            LOG.atLevel(type == StreamType.MESSAGE ? Level.WARN : Level.DEBUG)
                    .log(
                            "peer {} is unreachable at {}; using its advertised URL {}",
                            peer.id(),
                            peer.urls().urls(),
                            dial.url);
            scheduleReturn(dial);
        }
    }

    /** Keeps a stream to an advertised URL open until the peer responds at a configured one. */
    private void scheduleReturn(Dial dial) {
        dial.schedule(URL_FALLBACK_NANOS, () -> {
            if (isConfigured(dial.url)) {
                return;
            }
            scheduleReturn(dial);
            for (URI url : peer.urls().urls()) {
                connector.findPeer(
                        url,
                        isFound -> dial.post(() -> {
                            if (isFound) {
                                peer.urls().returnTo(url);
                                dial.finish();
                            }
                        }));
            }
        });
    }

    private void onLost(Dial dial, boolean isGraceful) {
        long age = environment.scheduler().nanoTime() - dial.openedNanos;
        proxies.ended(dial, age, isGraceful);
        // Do not reset the backoff if the peer accepts streams and then closes them immediately.
        if (isGraceful || age >= timers.redial().max().toNanos()) {
            backoff.reset();
        }
        // After a graceful close, use the longest dial timeout. The peer is known to be alive, and a timeout would drop
        // the queued messages.
        timeoutMultiplier = isGraceful ? MAX_TIMEOUT_MULTIPLIER : Math.max(1, timeoutMultiplier / 2);
        Dial successor = dial.successor;
        if (successor == null) {
            redialAfter(isGraceful ? 0 : backoff.nextNanos());
        } else {
            current = successor;
            closeIfMoved();
            closeIfRenamed();
            successor.turn.complete(null);
        }
    }

    /**
     * Handles a failed dial. If a proxy may have blocked the stream, retries with batches and keeps the messages queued
     * in the meantime.
     */
    private void onRejected(Dial dial, State last, RaftTransportException cause) {
        long elapsed = environment.scheduler().nanoTime() - dial.startNanos;
        if (last == State.ABORTED || dial.stream == null || !dial.stream.mayBeBlockedByProxy()) {
            proxies.rejected(cause);
            onFailed(dial.url, last, cause, elapsed);
            return;
        }
        open(newCurrent(dial.url, true), (batches, lastOfBatches, batchCause) -> {
            proxies.rejected(batchCause);
            if (ProxyDetector.isRejectedByMember(batchCause) || batchCause instanceof IncompatibleVersionException) {
                onFailed(
                        dial.url,
                        lastOfBatches,
                        batchCause,
                        environment.scheduler().nanoTime() - batches.startNanos);
            } else {
                onFailed(dial.url, lastOfBatches, cause, elapsed);
            }
        });
    }

    private void onFailed(URI url, State last, RaftTransportException cause, long elapsedNanos) {
        RejectionResponse response = cause.getCause() instanceof RejectionResponse rejection ? rejection : null;
        isMisdirected = cause instanceof ClusterMismatchException
                || (response != null
                        && !RejectionReason.isFromMember(environment.config().clusterId(), response::header));
        timeoutMultiplier = elapsedNanos < timers.dialTimeout().toNanos()
                ? 1
                : Math.min(2 * timeoutMultiplier, MAX_TIMEOUT_MULTIPLIER);
        if (response == null || response.status() == RejectionReason.TO_FIELD_MISMATCH.status()) {
            peer.urls().missed(url);
        }
        peer.dialFailed(type, url, cause, last == State.ABORTED);
        redialAfter(cause.isPermanent() ? permanentFailureDelayNanos(url) : backoff.nextNanos());
    }

    private long permanentFailureDelayNanos(URI url) {
        if (isMisdirected && !UrlHost.isLiteral(UrlHost.of(url).name())) {
            // Retry soon, because the DNS record may be updated to point to the peer at any moment.
            return timers.redial().max().toNanos();
        }
        long delay = timers.redial().afterRejection().toNanos();
        return delay + Backoff.jitter(delay, environment.random());
    }

    private void redialAfter(long delayNanos) {
        current = null;
        if (mode == Mode.REDIAL) {
            redialTimer = environment.scheduler().schedule(() -> peer.mailbox().execute(this::dial), delayNanos);
        } else if (mode == Mode.REQUESTED) {
            mode = Mode.ON_REQUEST;
            dial();
        }
    }

    /** Returns whether the last dial reached a server other than the peer. Thread-safe. */
    boolean isMisdirected() {
        return isMisdirected;
    }

    /** Returns whether a stream is being opened or replaced. */
    boolean isInTransition() {
        return current != null && current.state != State.OPEN;
    }

    /** See {@link StreamRenewer#renewIfOutdated}. */
    void renewIfOutdated(Duration maxDelay) {
        if (current != null && mode != Mode.CLOSED) {
            renewer.renewIfOutdated(current, maxDelay);
        }
    }

    /** See {@link Dialers#closeMoved}. */
    void closeIfMoved() {
        if (current != null && !isConfigured(current.url)) {
            current.abort(
                    new PeerUnreachableException("the peer's URLs have changed and do not include " + current.url));
        }
    }

    /** See {@link Dialers#closeRenamed}. */
    void closeIfRenamed() {
        if (current != null && !expectedNames(current.url).equals(current.peerNames)) {
            current.abort(new PeerUnreachableException(
                    "the peer's certificate name has changed from " + String.join(" or ", current.peerNames)));
        }
    }

    private boolean isConfigured(URI url) {
        return peer.urls().urls().contains(url);
    }

    private List<String> expectedNames(URI url) {
        return environment
                .config()
                .tls()
                .map(tls -> tls.binding().expectedNames(peer.id(), List.of(url)))
                .orElse(List.of());
    }

    /** Aborts the current dial or stream, and cancels any pending dial request. */
    void abandon(Throwable cause) {
        if (mode == Mode.REQUESTED) {
            mode = Mode.ON_REQUEST;
            // The coupler expects an outcome for every request.
            var canceled = new PeerUnreachableException("dial canceled: " + Failures.brief(cause));
            peer.events().emit(new PeerEvent.DialFailed(type, canceled, true));
        }
        if (current != null) {
            current.abort(cause);
        }
    }

    /**
     * Stops redialing and closes the lane's outbound stream gracefully. The stage completes when the peer confirms the
     * close.
     */
    CompletionStage<Void> finish() {
        mode = Mode.CLOSED;
        Dial pushing = peer.dialect() == Dialect.PUSH && peer.isAttached(type) ? current : null;
        peer.writer(type).finish();
        return pushing == null ? CompletableFuture.completedStage(null) : pushing.ended;
    }

    void close(Throwable cause) {
        abandon(cause);
        mode = Mode.CLOSED;
        redialTimer.cancel();
        Dial successor = current == null ? null : current.successor;
        if (successor != null) {
            successor.abort(cause);
        }
    }
}
