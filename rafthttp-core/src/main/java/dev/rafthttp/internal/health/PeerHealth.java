package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.health.PeerState.Signal;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import dev.rafthttp.spi.PeerListener;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a peer is down. It turns the peer's events and silences into transitions of its {@link PeerState}, to
 * which the status, the log and the reports react. As in etcd's {@code peerStatus}, a peer is active while a stream is
 * attached. Without a stream, the outcome of the last post decides.
 *
 * <p>Thread-safe. The listeners and the log learn of transitions in order and outside the lock, because they may block.
 * If another thread is already telling them of one, that thread also tells them of the next.
 */
public final class PeerHealth implements InternalListener {
    /** How long a failed attempt counts as evidence of an outage. A peer that is down is dialed more often. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Dialect dialect;
    private final Clock clock;
    private final LongSupplier received;
    private final OutageLog log;
    private final PeerReports reports;
    private final PeerListener listeners;
    private final FailureDetector detector;
    private final SpaceShortage shortage;
    private final Liveness liveness;
    private volatile Runnable onDown = () -> {};
    private volatile @Nullable ProbeStatus probe;
    private volatile boolean hasStreamRoundTrips;

    /** Written with the lock held. */
    private volatile PeerState state = PeerState.IDLE;

    /** When a stream last opened or a post succeeded, which ends a silence too. */
    private volatile long reachedNanos;

    /** The last attempt to reach the peer, if it failed and no stream or response has arrived since. */
    private volatile @Nullable FailedAttempt failedAttempt;

    /** The open streams that prove that the peer is reachable. */
    @GuardedBy("this") private final Set<PeerEvent.StreamOpened> streams = new HashSet<>();

    /** The streams that this member dials, and that have failed and not reopened. */
    @GuardedBy("this") private final Set<StreamType> failedStreams = EnumSet.noneOf(StreamType.class);

    @GuardedBy("this") private final Queue<Runnable> reactions = new ArrayDeque<>();

    @GuardedBy("this") private boolean isReacting;

    @GuardedBy("this") private @Nullable Instant activeSince;

    /** @param received the number of messages that had arrived by then */
    private record FailedAttempt(long nanos, long received, String error) {}

    /** @param received supplies the number of messages that have arrived from the peer */
    public PeerHealth(
            TransportConfig config,
            Dialect dialect,
            Clock clock,
            LongSupplier received,
            OutageLog log,
            PeerReports reports,
            PeerListener listeners) {
        this.dialect = dialect;
        this.clock = clock;
        this.received = received;
        this.log = log;
        this.reports = reports;
        this.listeners = listeners;
        this.detector = new FailureDetector(config);
        this.shortage = new SpaceShortage(clock);
        this.liveness = new Liveness(clock, received);
        this.reachedNanos = clock.nanoTime();
    }

    /** Sets what runs at the start of each outage, on the thread that detects it. It must not block. */
    public void onDown(Runnable listener) {
        onDown = listener;
    }

    /** Unlike a reaction, the listener has run when this returns, and so before the new process's first message. */
    private void reportDownIf(boolean beginsOutage) {
        if (beginsOutage && state != PeerState.CLOSED) {
            onDown.run();
        }
    }

    /** Records the incarnation that has responded, or whose request has been admitted. Null means that it states none. */
    public void identified(@Nullable Incarnation incarnation) {
        reportDownIf(incarnation != null && liveness.identified(incarnation));
    }

    /**
     * Handles every tick. Unlike {@link #checkSilence}, this considers both directions.
     *
     * @param silenceNanos how long all streams have been silent, or {@link Long#MAX_VALUE} if there is none
     */
    public void checkDown(long nowNanos, long silenceNanos) {
        PeerState current = state;
        boolean isUnreachable = current == PeerState.DOWN || current == PeerState.UNRESPONSIVE;
        reportDownIf(liveness.tick(nowNanos, silenceNanos, isUnreachable, detector.reportNanos(dialect)));
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.RoundTrip trip) {
            measured(trip.lane(), trip.nanos());
        } else if (event instanceof PeerEvent.StreamOpened stream) {
            update(() -> streamOpened(stream));
        } else if (event instanceof PeerEvent.StreamClosed stream) {
            update(() -> streamClosed(stream));
        } else if (event instanceof PeerEvent.DialFailed dial && !dial.canceled()) {
            update(() -> dialFailed(dial));
        }
        reportDownIf(liveness.onEvent(event));
    }

    @Override
    public void onEvent(InternalEvent event) {
        if (event instanceof InternalEvent.Posted post) {
            update(() -> posted(post));
        } else if (event instanceof InternalEvent.PostFailed post) {
            update(() -> postFailed(post));
        }
    }

    /**
     * Handles a tick while streams are open.
     *
     * @param streamNanos how long all of them have been silent
     * @param mayTimeOut false if this process was paused, so that the silence may not be the peer's
     */
    public void checkSilence(long streamNanos, boolean mayTimeOut) {
        long nanos = Math.min(streamNanos, clock.nanoTime() - reachedNanos);
        if (nanos < detector.reportNanos(dialect)) {
            update(() -> heard(streamNanos < detector.reportNanos(dialect)));
        } else if (mayTimeOut) {
            update(() -> silent(nanos));
        }
    }

    /** Marks the peer as inactive for good. Call before closing its streams, whose loss is then not an outage. */
    public void close() {
        reports.close();
        update(() -> apply(Signal.CLOSE));
    }

    private synchronized void streamOpened(PeerEvent.StreamOpened stream) {
        failedAttempt = null;
        boolean isDialed = dials(stream.direction());
        if (isDialed) {
            failedStreams.remove(stream.type());
        }
        // A stream that the peer dials and writes also opens if only the peer can connect.
        if (isDialed || stream.direction() == Direction.OUTBOUND) {
            // The peer may have restarted with a version that does not acknowledge link heartbeats.
            hasStreamRoundTrips = false;
            streams.add(stream);
            reachedNanos = clock.nanoTime();
            reached(isDialed ? Signal.REACHED : Signal.DIALED_IN);
        }
    }

    private synchronized void streamClosed(PeerEvent.StreamClosed stream) {
        if (streams.remove(new PeerEvent.StreamOpened(stream.type(), stream.direction())) && streams.isEmpty()) {
            apply(Signal.DISCONNECTED);
        }
        // Invalid content on an inbound stream is no outage, nor is the loss of one that is being renewed.
        boolean isDisconnect = stream.direction() == Direction.OUTBOUND
                || (stream.cause() instanceof PeerException failure
                        && !failure.isPermanent()
                        && failure.reason() != FailureReason.GRACEFUL_CLOSE);
        // The loss of a stream that the peer dialed may be detected long after the peer has recovered.
        if (stream.end() == StreamEnd.LOST && isDisconnect && dials(stream.direction())) {
            failedStreams.add(stream.type());
            apply(Signal.FAILED);
            reactions.add(() -> log.streamLost(stream.cause()));
        }
    }

    private synchronized void dialFailed(PeerEvent.DialFailed dial) {
        attemptFailed(dial.cause());
        failedStreams.add(dial.type());
        apply(Signal.FAILED);
        reactions.add(() -> log.dialFailed(dial.cause()));
    }

    private synchronized void posted(InternalEvent.Posted post) {
        if (post.envelope().message().getType() == MessageType.MsgSnap) {
            shortage.recordAccepted(sizeOf(post.envelope(), post.dataBytes()));
        }
        reachedNanos = clock.nanoTime();
        reached(Signal.REACHED);
    }

    private synchronized void postFailed(InternalEvent.PostFailed post) {
        // A snapshot also fails for local reasons, so its sender decides whether the peer was unreachable.
        if (post.envelope().message().getType() != MessageType.MsgSnap) {
            attemptFailed(post.cause());
        } else {
            Rejection.behind(post.cause())
                    .filter(Rejection::isOutOfSpace)
                    .ifPresent(response -> shortage.recordRejected(
                            post.envelope().group(), sizeOf(post.envelope(), post.dataBytes()), response));
        }
        if (streams.isEmpty()) {
            apply(Signal.DISCONNECTED);
        }
        if (!post.responded() && !state.isActive()) {
            apply(Signal.FAILED);
            reactions.add(() -> log.postFailed(post.cause()));
        }
    }

    private static long sizeOf(Envelope snapshot, long dataBytes) {
        return snapshot.message().getSerializedSize() + dataBytes;
    }

    private synchronized void heard(boolean isOnDialedStream) {
        if (state == PeerState.SILENT || state == PeerState.UNRESPONSIVE) {
            reached(isOnDialedStream ? Signal.REACHED : Signal.DIALED_IN);
        } else if (state == PeerState.ONE_WAY && isOnDialedStream) {
            apply(Signal.REACHED);
        }
    }

    private synchronized void silent(long nanos) {
        if (apply(Signal.SILENCE)) {
            reactions.add(reports::unreachable);
        }
        if (nanos >= detector.inactiveNanos(dialect) && apply(Signal.LONG_SILENCE)) {
            reactions.add(() -> log.silent(nanos));
        }
    }

    @GuardedBy("this") private void reached(Signal signal) {
        failedAttempt = null;
        reports.reached();
        liveness.reached();
        apply(failedStreams.isEmpty() ? signal : Signal.PARTLY_REACHED);
    }

    /** Returns whether the state has changed. */
    private synchronized boolean apply(Signal signal) {
        PeerState previous = state;
        state = previous.next(signal);
        if (state.isActive() != previous.isActive()) {
            var change = new PeerEvent.ActiveChanged(state.isActive());
            activeSince = change.active() ? clock.now() : null;
            reactions.add(() -> listeners.onEvent(change));
        }
        if (state == PeerState.UP && previous != PeerState.UP) {
            reactions.add(log::reached);
        }
        return state != previous;
    }

    /** Runs a change with the lock held, unless the peer is closed, and then the reactions to it without the lock. */
    private void update(Runnable change) {
        synchronized (this) {
            if (state == PeerState.CLOSED) {
                return;
            }
            change.run();
            if (isReacting || reactions.isEmpty()) {
                return;
            }
            isReacting = true;
        }
        for (Runnable reaction = nextReaction(); reaction != null; reaction = nextReaction()) {
            reaction.run();
        }
    }

    private synchronized @Nullable Runnable nextReaction() {
        isReacting = !reactions.isEmpty();
        return reactions.poll();
    }

    PeerState state() {
        return state;
    }

    /** Records a failed attempt to reach the peer, unless the response shows that the peer is running. */
    public void attemptFailed(Throwable cause) {
        if (Rejection.behind(cause).map(Rejection::meansDown).orElse(true)) {
            failedAttempt = new FailedAttempt(clock.nanoTime(), received.getAsLong(), Failures.brief(cause));
        }
    }

    /**
     * Returns the error for a new snapshot if the peer is known to be down: it is inactive, the last attempt to reach
     * it failed within five seconds, and nothing has arrived from it since.
     */
    public Optional<PeerException> outage() {
        return Optional.ofNullable(failedAttempt)
                .filter(last -> clock.nanoTime() - last.nanos < OUTAGE_NANOS
                        && received.getAsLong() == last.received
                        && activeSince().isEmpty())
                .map(last -> PeerException.unreachable("cannot send snapshot to an unreachable peer: " + last.error));
    }

    /**
     * Returns why it would be useless to store a group's snapshot for the peer now: the peer is {@linkplain #outage
     * down}, or has just had no space for one.
     */
    public Optional<PeerException> snapshotRejection(long group) {
        return outage().or(() -> shortage.error(group));
    }

    /** Returns whether the peer is active, and has a stream whose silence would reveal its death. */
    public synchronized boolean isKnownAlive() {
        return activeSince != null && streams.stream().anyMatch(stream -> dials(stream.direction()));
    }

    /** Returns whether this member dials the streams in a direction. */
    private boolean dials(Direction direction) {
        return (direction == Direction.OUTBOUND) == (dialect == Dialect.PUSH);
    }

    /** Returns when the peer became active, or empty if it is inactive. */
    public synchronized Optional<Instant> activeSince() {
        return Optional.ofNullable(activeSince);
    }

    /** Records a round trip. Those of probes are used only while link heartbeats provide none. */
    private void measured(Lane lane, long nanos) {
        if (lane != Lane.PIPELINE) {
            hasStreamRoundTrips = true;
            // A probe proves nothing: a sidecar responds to it without a node.
            failedAttempt = null;
        }
        if (lane == Lane.MESSAGE || !hasStreamRoundTrips) {
            detector.measured(nanos);
        }
    }

    /** Returns whether link heartbeats measure the round trip, which makes probes unnecessary. */
    public boolean hasStreamRoundTrips() {
        return hasStreamRoundTrips;
    }

    /** Records the result of a probe. */
    public void probed(ProbeStatus status) {
        probe = status;
        if (status.healthy()) {
            measured(Lane.PIPELINE, status.roundTripNanos());
            listeners.onEvent(new PeerEvent.RoundTrip(Lane.PIPELINE, status.roundTripNanos()));
        }
    }

    /** Returns the result of the last probe, or empty if there is none yet. */
    public Optional<ProbeStatus> probe() {
        return Optional.ofNullable(probe);
    }

    public FailureDetector detector() {
        return detector;
    }
}
