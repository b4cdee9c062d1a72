package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.protocol.Incarnation;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a peer is back after a restart or an outage, so that its streams are dialed at once. Each sign counts
 * once per {@link Incarnation} or outage, so streams that cannot open are still redialed with backoff.
 *
 * <p>Thread-safe. A race may report an active node twice, which costs at most one dial.
 */
public final class RestartDetector {
    /** How a peer has shown that it is back. */
    public enum Sign {
        /** A request came from another incarnation than the known one, to which the queued messages were sent. */
        RESTARTED,
        /** The first request came after an outage, or from a peer that was not known yet. */
        REACHABLE,
        /** A stream came from a new address, which the pending connects do not try. */
        MOVED,
        /** A new node has sent a message. A sidecar keeps its outbound streams, so there may be no request. */
        NODE_ACTIVE
    }

    private static final Incarnation NO_MESSAGE_YET = new Incarnation("", 0);

    private final Supplier<@Nullable Incarnation> responder;
    private final Clock clock;
    private final long outageNanos;
    private volatile Consumer<Sign> listener = sign -> {};

    /** The responder when its node last sent a message. Null means that it was unknown. */
    private volatile @Nullable Incarnation active = NO_MESSAGE_YET;

    @GuardedBy("this") private @Nullable Incarnation requester;

    @GuardedBy("this") private long lastRequestNanos;

    /**
     * @param responder returns the incarnation that the peer stated in its last response
     * @param outage the time without a request that counts as an outage. Whether our own dials fail does not matter,
     *     because they also do while the peer can reach this member and keeps sending requests
     */
    public RestartDetector(Supplier<@Nullable Incarnation> responder, Clock clock, Duration outage) {
        this.responder = responder;
        this.clock = clock;
        this.outageNanos = outage.toNanos();
        this.lastRequestNanos = clock.nanoTime() - outageNanos;
    }

    /** Sets the listener, which runs on the thread that received the sign and must not block. */
    public void onReturn(Consumer<Sign> next) {
        listener = next;
    }

    /** Records the incarnation that sent an authenticated request, or null if it states none, as with etcd. */
    public void requested(@Nullable Incarnation sender) {
        Sign sign = recordRequest(sender);
        if (sign != null) {
            listener.accept(sign);
        }
    }

    private synchronized @Nullable Sign recordRequest(@Nullable Incarnation sender) {
        long now = clock.nanoTime();
        boolean endsOutage = now - lastRequestNanos >= outageNanos;
        lastRequestNanos = now;
        if (sender == null || sender.equals(requester)) {
            return endsOutage ? Sign.REACHABLE : null;
        }
        Incarnation responded = responder.get();
        boolean replacesAnother = responded == null ? requester != null : !responded.equals(sender);
        requester = sender;
        return replacesAnother ? Sign.RESTARTED : Sign.REACHABLE;
    }

    /** Records that the peer's node has sent a message. */
    public void nodeActive() {
        Incarnation current = responder.get();
        if (!Objects.equals(current, active)) {
            active = current;
            listener.accept(Sign.NODE_ACTIVE);
        }
    }
}
