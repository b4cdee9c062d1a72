package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Derives from a peer's events whether it is active, and its timeouts. As in etcd's {@code peerStatus}, a peer is
 * active while a stream is attached. Without a stream, the outcome of the last post decides.
 *
 * <p>Thread-safe. Changes of activity are emitted in order and outside the lock. If another thread is already emitting
 * one, that thread also emits the next.
 */
public final class PeerHealth implements InternalListener {
    /** How long a failed attempt counts as evidence of an outage. A peer that is down is dialed more often. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Direction dialed;
    private final Clock clock;
    private final LongSupplier received;
    private final Consumer<PeerEvent> events;
    private final FailureDetector detector;
    private final SpaceShortage shortage;
    private volatile @Nullable ProbeStatus probe;
    private volatile boolean hasStreamRoundTrips;
    private volatile boolean closed;

    /** The last attempt to reach the peer, if it failed and no stream or response has arrived since. */
    private volatile @Nullable FailedAttempt failedAttempt;

    // Guarded by this, but used in lambdas, which Error Prone cannot check.
    private final Set<PeerEvent.StreamOpened> streams = new HashSet<>();

    @GuardedBy("this") private final Queue<PeerEvent> changes = new ArrayDeque<>();

    @GuardedBy("this") private boolean isEmitting;

    @GuardedBy("this") private @Nullable Instant activeSince;

    /** @param received the number of messages that had arrived by then */
    private record FailedAttempt(long nanos, long received, String error) {}

    /**
     * @param dialed the direction of the streams that this member dials
     * @param received supplies the number of messages that have arrived from the peer
     */
    public PeerHealth(
            TransportConfig config, Direction dialed, Clock clock, LongSupplier received, Consumer<PeerEvent> events) {

        this.dialed = dialed;
        this.clock = clock;
        this.received = received;
        this.events = events;
        this.detector = new FailureDetector(config);
        this.shortage = new SpaceShortage(clock);
    }

    @Override
    public void onEvent(PeerEvent event) {
        trackAttempts(event);
        if (event instanceof PeerEvent.RoundTrip trip) {
            measured(trip.lane(), trip.nanos());
        } else if (event instanceof PeerEvent.StreamOpened stream && provesReachable(stream)) {
            // The peer may have restarted with a version that does not acknowledge link heartbeats.
            hasStreamRoundTrips = false;
            updateActive(active -> streams.add(stream) || active);
        } else if (event instanceof PeerEvent.StreamClosed stream) {
            var opened = new PeerEvent.StreamOpened(stream.type(), stream.direction());
            updateActive(active -> !(streams.remove(opened) && streams.isEmpty()) && active);
        }
    }

    /** Marks the peer as inactive for good. Call before closing its streams, whose loss is then not an outage. */
    public void close() {
        closed = true;
        updateActive(active -> false);
    }

    @Override
    public void onEvent(InternalEvent event) {
        if (event instanceof InternalEvent.Posted post) {
            failedAttempt = null;
            if (post.envelope().message().getType() == MessageType.MsgSnap) {
                shortage.recordAccepted(sizeOf(post.envelope(), post.dataBytes()));
            }
            updateActive(active -> true);
        } else if (event instanceof InternalEvent.PostFailed post) {
            // A snapshot also fails for local reasons, so its sender decides whether the peer was unreachable.
            if (post.envelope().message().getType() != MessageType.MsgSnap) {
                attemptFailed(post.cause());
            } else {
                Rejection.behind(post.cause())
                        .filter(Rejection::isOutOfSpace)
                        .ifPresent(response -> shortage.recordRejected(
                                post.envelope().group(), sizeOf(post.envelope(), post.dataBytes()), response));
            }
            updateActive(active -> active && !streams.isEmpty());
        } else if (event instanceof InternalEvent.Unresponsive) {
            updateActive(active -> false);
        } else if (event instanceof InternalEvent.Responsive) {
            failedAttempt = null;
            updateActive(active -> active || !streams.isEmpty());
        }
    }

    private static long sizeOf(Envelope snapshot, long dataBytes) {
        return snapshot.message().getSerializedSize() + dataBytes;
    }

    private void trackAttempts(PeerEvent event) {
        if (event instanceof PeerEvent.DialFailed dial && !dial.canceled()) {
            attemptFailed(dial.cause());
        } else if (event instanceof PeerEvent.StreamOpened
                // A probe proves nothing: a sidecar responds to it without a node.
                || (event instanceof PeerEvent.RoundTrip trip && trip.lane() != Lane.PIPELINE)) {
            failedAttempt = null;
        }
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
    boolean dials(Direction direction) {
        return direction == dialed;
    }

    /** Returns false for a stream that the peer dials and writes, which also opens if only the peer can connect. */
    boolean provesReachable(PeerEvent.StreamOpened stream) {
        return stream.direction() == Direction.OUTBOUND || dials(stream.direction());
    }

    boolean isClosed() {
        return closed;
    }

    /** @param next maps the current activity to the new one. Runs with the lock held */
    private void updateActive(Predicate<Boolean> next) {
        synchronized (this) {
            boolean wasActive = activeSince != null;
            boolean isActive = next.test(wasActive) && !closed;
            if (isActive == wasActive) {
                return;
            }
            activeSince = isActive ? clock.now() : null;
            changes.add(new PeerEvent.ActiveChanged(isActive));
            if (isEmitting) {
                return;
            }
            isEmitting = true;
        }
        for (PeerEvent change = nextChange(); change != null; change = nextChange()) {
            events.accept(change);
        }
    }

    private synchronized @Nullable PeerEvent nextChange() {
        isEmitting = !changes.isEmpty();
        return changes.poll();
    }

    /** Returns when the peer became active, or empty if it is inactive. */
    public synchronized Optional<Instant> activeSince() {
        return Optional.ofNullable(activeSince);
    }

    /** Records a round trip. Those of probes are used only while link heartbeats provide none. */
    private void measured(Lane lane, long nanos) {
        if (lane != Lane.PIPELINE) {
            hasStreamRoundTrips = true;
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
            events.accept(new PeerEvent.RoundTrip(Lane.PIPELINE, status.roundTripNanos()));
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
