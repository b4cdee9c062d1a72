package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.spi.PeerEvent;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link PeerHealth} that decides when {@link RaftCallback#reportDown} is due. {@link PeerState} describes
 * whether this member can reach the peer, but Raft needs to know whether the peer's node can still take part.
 *
 * <p>Thread-safe. A method that returns a boolean returns whether a report is due.
 */
final class Liveness {
    /**
     * Dials that fail without an explanation, as they do through a TCP proxy. The third failure shows that one of the
     * two lanes has failed twice, so the cause was not the event that cut the streams.
     */
    private static final int CONCLUSIVE_FAILURES = 3;

    private final Clock clock;
    private final LongSupplier received;

    /** The open streams in both directions. While one is open, the peer may be alive, or its messages unread. */
    @GuardedBy("this") private final Set<PeerEvent.StreamOpened> streams = new HashSet<>();

    /** Initially true, because Raft cannot rely on a peer that it has never heard from. */
    @GuardedBy("this") private boolean isDown = true;

    @GuardedBy("this") private int failedDials;

    @GuardedBy("this") private long heardNanos;

    /** The last tick at which this member could reach the peer, did not hear from it, or reported it. */
    @GuardedBy("this") private long notOneWayNanos;

    @GuardedBy("this") private long messages;

    @GuardedBy("this") private @Nullable Incarnation incarnation;

    /** The previous incarnation, from which a late request or response may still arrive. */
    @GuardedBy("this") private @Nullable Incarnation replaced;

    /** @param received supplies the number of messages that have arrived from the peer */
    Liveness(Clock clock, LongSupplier received) {
        this.clock = clock;
        this.received = received;
        notOneWayNanos = clock.nanoTime();
    }

    /** Records that the peer's node has responded, which ends an outage. */
    synchronized void reached() {
        isDown = false;
        failedDials = 0;
        heardNanos = clock.nanoTime();
    }

    synchronized boolean onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.StreamOpened stream) {
            streams.add(stream);
            return false;
        }
        if (event instanceof PeerEvent.StreamClosed stream) {
            streams.remove(new PeerEvent.StreamOpened(stream.type(), stream.direction()));
            // Give the stream time to reopen before its absence counts as silence.
            heardNanos = clock.nanoTime();
        } else if (event instanceof PeerEvent.DialFailed dial
                && !dial.canceled()
                && !FailureReason.isLocal(dial.cause())) {
            Optional<Rejection> response = Rejection.behind(dial.cause());
            OutageKind kind = OutageKind.ofDial(dial.cause()).orElse(null);
            if (kind == OutageKind.NODE) {
                // A sidecar keeps its outbound streams, so they prove nothing.
                return downIf(true);
            }
            if (response.map(Rejection::meansDown).orElse(kind == OutageKind.PROCESS)) {
                failedDials = CONCLUSIVE_FAILURES;
            } else if (response.isEmpty()) {
                failedDials = Math.min(failedDials + 1, CONCLUSIVE_FAILURES);
            }
        } else {
            return false;
        }
        return downIf(failedDials == CONCLUSIVE_FAILURES && streams.isEmpty());
    }

    /** Records the incarnation that has responded, or whose request has been admitted. */
    synchronized boolean identified(Incarnation next) {
        Incarnation known = incarnation;
        if (next.equals(known) || next.equals(replaced) || next.precedes(known)) {
            return false;
        }
        replaced = known;
        incarnation = next;
        return downIf(known != null);
    }

    /**
     * Handles a tick.
     *
     * @param silenceNanos how long all streams have been silent, or {@link Long#MAX_VALUE} if there is none
     * @param isUnreachable whether this member's own streams have failed or are silent
     */
    synchronized boolean tick(long nowNanos, long silenceNanos, boolean isUnreachable, long timeoutNanos) {
        countMessages();
        if (silenceNanos < nowNanos - heardNanos) {
            heardNanos = nowNanos - silenceNanos;
        }
        if (downIf(nowNanos - heardNanos >= timeoutNanos)) {
            return true;
        }
        if (isDown || !isUnreachable) {
            notOneWayNanos = nowNanos;
        }
        // A leader that nobody can reach commits nothing, but its messages would keep it in office. The report is
        // repeated, because each of those messages ends an outage, and the peer may become a leader only later.
        boolean isDue = nowNanos - notOneWayNanos >= timeoutNanos;
        if (isDue) {
            notOneWayNanos = nowNanos;
        }
        return isDue;
    }

    @GuardedBy("this") private boolean downIf(boolean isGone) {
        countMessages();
        boolean begins = isGone && !isDown;
        isDown |= isGone;
        return begins;
    }

    /** A message ends an outage too, because Raft then believes that its sender is alive. */
    @GuardedBy("this") private void countMessages() {
        long count = received.getAsLong();
        if (count != messages) {
            messages = count;
            isDown = false;
            heardNanos = clock.nanoTime();
        }
    }
}
