package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.PeerException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A single dial attempt and the resulting stream. The peer's mailbox owns the state and runs all events and timers.
 * Events are discarded once the dial has ended.
 *
 * <p>A push stream that renews another one counts as open only when the peer has promptly acknowledged a link heartbeat
 * on it. A late response alone does not indicate a proxy, because the peer or the network may be overloaded. A proxy is
 * blamed only if probes, which are finite requests, are repeatedly faster than the stream.
 */
final class Dial implements DialedStream.Listener {
    /** The delay that a proxy may add to a stream's round trip. By default, HAProxy adds 200 ms in each direction. */
    private static final long MAX_PROXY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /** One faster probe is not enough, because it can overtake the stream when a paused process resumes. */
    private static final int REQUIRED_FASTER_PROBES = 4;

    enum State {
        DIALING,
        OPEN,
        /** Open, and a replacement is scheduled or being dialed. */
        RENEWING,
        /** Closing gracefully. */
        FINISHING,
        /** Closed by this member. */
        ABORTED,
        ENDED
    }

    final ConnectionSpec spec;

    /** The peer's configured URLs when the dial started. */
    final Set<URI> configuredUrls;

    /** See {@link #handover()}. */
    final CompletableFuture<Void> handover = new CompletableFuture<>();

    State state = State.DIALING;
    long startNanos;
    long openedNanos;
    boolean isExpired;

    /** Whether the peer has shown that it is back since this dial began. */
    boolean predatesReturn;

    /** The dial that replaces this one. Volatile because the stream's reading thread also accesses it. */
    volatile @Nullable Dial successor;

    /** If this dial is a fallback to batches: why the stream has failed. */
    @Nullable RaftTransportException streamFailure;

    private final StreamDialer dialer;
    private final Connector connector;
    private final DialTarget peer;
    private final Scheduler scheduler;
    private final Map<Runnable, Cancellable> timers = new LinkedHashMap<>();

    private final Runnable timeout = this::onTimeout;

    private @Nullable DialedStream stream;
    private long timeoutNanos;
    private boolean awaitsAcknowledgement;
    private long fastestRoundTripNanos = Long.MAX_VALUE;
    private int fasterProbes;
    private boolean hasTimedOut;

    Dial(ConnectionSpec spec, StreamDialer dialer, Connector connector, DialTarget peer, Scheduler scheduler) {
        this.spec = spec;
        this.dialer = dialer;
        this.connector = connector;
        this.peer = peer;
        this.scheduler = scheduler;
        this.configuredUrls = Set.copyOf(peer.urls().urls());
        this.startNanos = scheduler.nanoTime();
        this.openedNanos = startNanos;
    }

    void start(StreamType type, long timeoutNanos) {
        peer.mailbox().assertCurrent();
        this.timeoutNanos = timeoutNanos;
        try {
            stream = spec.isBatched()
                    ? connector.newBatches(type, spec.url(), this)
                    : connector.newStream(type, spec.url(), this);
            schedule(timeoutNanos, timeout);
            stream().open();
        } catch (Throwable e) {
            rejected(dialer.reportUnexpected(e));
        }
    }

    /** Gives the dial its whole timeout again if it has no connection yet, because its TCP connect has been replaced. */
    void restartTimeoutIfConnecting() {
        peer.mailbox().assertCurrent();
        if (stream != null && stream.isConnecting()) {
            startNanos = scheduler.nanoTime();
            Objects.requireNonNullElse(timers.get(timeout), Cancellable.NONE).cancel();
            schedule(timeoutNanos, timeout);
        }
    }

    @Override
    public CompletableFuture<Void> handover() {
        return handover;
    }

    @Override
    public void opened() {
        post(() -> {
            awaitsAcknowledgement = !handover.isDone() && !spec.isBatched();
            openIfFasterThan(MAX_PROXY_DELAY_NANOS);
        });
    }

    @Override
    public void acknowledged(long roundTripNanos) {
        post(() -> {
            fastestRoundTripNanos = isProxied() ? Math.min(fastestRoundTripNanos, roundTripNanos) : 0;
            if (awaitsAcknowledgement) {
                openIfFasterThan(MAX_PROXY_DELAY_NANOS);
                probe(isFaster -> {});
            }
        });
    }

    private void openIfFasterThan(long nanos) {
        if (state == State.DIALING && (!awaitsAcknowledgement || fastestRoundTripNanos < nanos)) {
            state = State.OPEN;
            awaitsAcknowledgement = false;
            openedNanos = scheduler.nanoTime();
            dialer.onOpened(this);
        }
    }

    /** Compares the stream with a probe. Unless the stream opens, passes on whether the probe has succeeded. */
    private void probe(Consumer<Boolean> next) {
        if (state == State.DIALING) {
            connector.probe(spec.url(), timeoutNanos, roundTrip -> post(() -> onProbe(roundTrip, next)));
        }
    }

    private void onProbe(OptionalLong roundTrip, Consumer<Boolean> next) {
        if (awaitsAcknowledgement) {
            openIfFasterThan(roundTrip.isPresent() ? roundTrip.getAsLong() + MAX_PROXY_DELAY_NANOS : Long.MAX_VALUE);
        }
        if (state == State.DIALING) {
            next.accept(roundTrip.isPresent());
        }
    }

    private void onTimeout() {
        if (awaitsAcknowledgement || stream().mayBeBlockedByProxy()) {
            probe(isFaster -> {
                if (isFaster && ++fasterProbes < REQUIRED_FASTER_PROBES) {
                    onTimeout();
                } else {
                    timeOut();
                }
            });
        } else if (state == State.DIALING) {
            timeOut();
        }
    }

    private void timeOut() {
        hasTimedOut = true;
        if (awaitsAcknowledgement) {
            stream().close(notAcknowledged());
            // End now, so that a late acknowledgement cannot open the closed stream.
            end(notAcknowledged());
        } else {
            stream().dialTimedOut(TimeUnit.NANOSECONDS.toMillis(timeoutNanos));
        }
    }

    private RaftTransportException notAcknowledged() {
        return PeerException.unreachable(
                "peer " + peer.id() + " at " + spec.url() + " did not acknowledge the new stream in time");
    }

    @Override
    public void lost() {
        post(() -> end(awaitsAcknowledgement ? notAcknowledged() : null));
    }

    @Override
    public void rejected(RaftTransportException cause) {
        post(() -> end(cause));
    }

    private void end(@Nullable RaftTransportException failure) {
        State last = state;
        state = State.ENDED;
        timers.values().forEach(Cancellable::cancel);
        dialer.onEnded(this, last, failure);
    }

    @Override
    public void expired() {
        post(() -> {
            isExpired = true;
            dialer.review(0);
        });
    }

    void expireAfter(long delayNanos) {
        isExpired = false;
        schedule(delayNanos, this::expired);
    }

    void reviewAfter(long delayNanos) {
        schedule(delayNanos, () -> dialer.review(0));
    }

    @Override
    public boolean hasSuccessor() {
        return successor != null;
    }

    boolean isProxied() {
        return stream().isProxied();
    }

    /** Returns whether a failed dial was probably rejected, buffered or delayed by a proxy. */
    boolean isBlockedByProxy() {
        return hasTimedOut ? fasterProbes == REQUIRED_FASTER_PROBES : stream != null && stream.mayBeBlockedByProxy();
    }

    /** Returns whether the peer has acknowledged anything during the dial, however late. */
    boolean wasAcknowledged() {
        return fastestRoundTripNanos != Long.MAX_VALUE;
    }

    /** Closes a push stream without losing messages. */
    void finish() {
        peer.mailbox().assertCurrent();
        state = State.FINISHING;
        stream().finish();
    }

    /** Closes the stream and its successor. */
    void abort(Throwable cause) {
        peer.mailbox().assertCurrent();
        if (stream != null && state != State.ENDED) {
            state = State.ABORTED;
            stream.close(cause);
        }
        abortSuccessor(cause);
    }

    void abortSuccessor(Throwable cause) {
        peer.mailbox().assertCurrent();
        Dial next = successor;
        if (next != null) {
            next.abort(cause);
            // A stream that waits for the handover is not being read, and would not notice that it is closed.
            next.handover.completeExceptionally(cause);
        }
    }

    void schedule(long delayNanos, Runnable event) {
        peer.mailbox().assertCurrent();
        timers.put(
                event,
                scheduler.schedule(
                        () -> post(() -> {
                            timers.remove(event);
                            event.run();
                        }),
                        Math.max(0, delayNanos)));
    }

    private void post(Runnable event) {
        peer.mailbox().execute(() -> {
            if (state != State.ENDED) {
                event.run();
            }
        });
    }

    private DialedStream stream() {
        return Objects.requireNonNull(stream);
    }
}
