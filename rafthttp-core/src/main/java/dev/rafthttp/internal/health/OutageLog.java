package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.protocol.Rejection;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs one line when a peer becomes unreachable and one when it recovers, regardless of how many streams, dials and
 * messages fail in between. The first line is a warning, unless the peer has shut down cleanly. A further line follows
 * only if another part of the peer fails, or it rejects a dial.
 *
 * <p>The caller decides when the peer is down: {@link PeerHealth} for one link, and the relay for all links to a
 * member. Thread-safe.
 */
public final class OutageLog {
    private static final Logger LOG = LoggerFactory.getLogger(OutageLog.class);

    /** The maximum number of outages logged per interval, so that a flapping link cannot flood the log. */
    private static final int MAX_OUTAGES = 3;

    /**
     * The maximum number of distinct rejections logged per outage. A limit is needed because every response may have a
     * different text.
     */
    private static final int MAX_REJECTIONS = 4;

    /**
     * How long to wait before warning about a lost stream. A sidecar closes its inbound streams just before it shuts
     * down, and a clean shutdown should not cause a warning.
     */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** An outage that begins within this time after a graceful close is logged as a shutdown. */
    private static final long SHUTDOWN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final MemberId peer;
    private final Scheduler clock;
    private final long toleranceNanos;
    private final Level warn;
    private final Level info;
    private final boolean isSidecar;
    private final RateLimitedLogger limiter;
    private final LongAdder dropped = new LongAdder();

    /** When the peer closed a stream gracefully, or null if no shutdown is expected. */
    @GuardedBy("this") private @Nullable Long gracefulCloseNanos;

    @GuardedBy("this") private @Nullable Outage ongoing;

    @GuardedBy("this") private boolean hasConnected;

    /** What has been logged since the first failure. The tolerance and the rate limit may suppress every line. */
    private final class Outage {
        final long startNanos = clock.nanoTime();
        final Set<String> rejections = new HashSet<>();
        boolean hasLoggedShutdown;
        boolean hasWarned;

        /** What the last conclusive dial has shown, and the last kind that a line has stated. */
        @Nullable OutageKind kind;

        @Nullable OutageKind loggedKind;

        /** Why a stream was lost, during the grace period. */
        @Nullable String deferred;

        boolean isLogged() {
            return hasLoggedShutdown || hasWarned;
        }
    }

    /**
     * @param level WARN, or DEBUG if the application logs outages itself
     * @param tolerance how long dials may fail before anything is logged
     * @param isSidecar see {@link OutageKind#describe}
     */
    public OutageLog(MemberId peer, Scheduler clock, Level level, Duration tolerance, boolean isSidecar) {
        this.isSidecar = isSidecar;
        this.toleranceNanos = tolerance.toNanos();
        this.peer = peer;
        this.clock = clock;
        this.warn = level;
        this.info = level == Level.WARN ? Level.INFO : level;
        this.limiter = new RateLimitedLogger(LOG, clock::nanoTime, MAX_OUTAGES);
    }

    void messageDropped() {
        dropped.increment();
    }

    /**
     * Sets whether a shutdown is expected. A peer that closes its stream gracefully is either about to open another one
     * or shutting down.
     */
    public synchronized void expectShutdown(boolean isExpected) {
        if (gracefulCloseNanos != null && !isExpected) {
            // The peer has restarted within the grace period.
            endGrace(ongoing);
        }
        gracefulCloseNanos = isExpected ? clock.nanoTime() : null;
    }

    synchronized void streamLost(Throwable cause) {
        if (ongoing == null) {
            Outage outage = outage();
            outage.deferred = Failures.brief(Objects.requireNonNullElse(cause.getCause(), cause));
            clock.schedule(() -> endGrace(outage), GRACE_NANOS);
        }
    }

    private synchronized void endGrace(@Nullable Outage outage) {
        if (outage != null && outage.deferred != null) {
            // A closed stream shows only that the peer is gone. The dials since then show why.
            String reason = outage.kind == null ? outage.deferred : outage.kind.describe(isSidecar, false);
            outage.deferred = null;
            failed("lost connection to peer " + peer + ": " + reason + "; reconnecting");
        }
    }

    /**
     * Logs a failed dial. Rejections are logged even during an outage, because they indicate a running but
     * misconfigured peer.
     */
    public synchronized void dialFailed(RaftTransportException cause) {
        Outage outage = outage();
        if (clock.nanoTime() - outage.startNanos < toleranceNanos) {
            return;
        }
        String line = cause.getMessage() + "; retrying";
        if (!isRejection(cause)) {
            OutageKind.ofDial(cause).filter(OutageKind::isConclusive).ifPresent(kind -> outage.kind = kind);
            failed(line);
            logChangeOfKind(outage);
        } else if (!outage.hasWarned) {
            outage.rejections.add(line);
            outage.deferred = null;
            outage.hasWarned = limiter.log(warn, "{}", line);
        } else if (outage.rejections.size() < MAX_REJECTIONS && outage.rejections.add(line)) {
            Log.at(info, LOG, "{}", line);
        }
    }

    private void logChangeOfKind(Outage outage) {
        OutageKind kind = outage.kind;
        if (kind != null
                && kind != outage.loggedKind
                && outage.isLogged()
                && limiter.forReason(kind)
                        .log(info, "peer {} is still unreachable: {}", peer, kind.describe(isSidecar, false))) {
            outage.loggedKind = kind;
        }
    }

    private static boolean isRejection(RaftTransportException failure) {
        Optional<Rejection> response = Rejection.behind(failure);
        if (response.isPresent()) {
            return !response.get().isUnavailable();
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            // Treat only certificate errors and TLS alerts as rejections. Other TLS errors can also occur when a peer
            // shuts down during the handshake.
            if (cause instanceof SSLException
                    && (cause.getCause() instanceof GeneralSecurityException
                            || String.valueOf(cause.getMessage()).contains("fatal alert"))) {
                return true;
            }
        }
        return failure.isPermanent();
    }

    void postFailed(Throwable cause) {
        failed("failed to send POST request to peer " + peer + ": " + Failures.brief(cause));
    }

    void silent(long nanos) {
        failed("peer " + peer + " has been silent for " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms, "
                + OutageKind.SILENCE_CAUSES);
    }

    /** Logs the first line of an outage, unless it has been logged or deferred. */
    private synchronized void failed(String line) {
        Outage outage = outage();
        if (outage.isLogged() || outage.deferred != null) {
            return;
        }
        outage.loggedKind = outage.kind;
        if (gracefulCloseNanos != null && outage.startNanos - gracefulCloseNanos < SHUTDOWN_NANOS) {
            outage.kind = OutageKind.PROCESS;
            outage.loggedKind = OutageKind.PROCESS;
            outage.hasLoggedShutdown = true;
            Log.at(info, LOG, "peer {} has shut down", peer);
        } else {
            outage.hasWarned = limiter.log(warn, "{}", line);
        }
    }

    /** Returns the ongoing outage, or starts one. */
    @GuardedBy("this") private Outage outage() {
        if (ongoing == null) {
            ongoing = new Outage();
        }
        return ongoing;
    }

    /** Ends the outage, if there is one. */
    public synchronized void reached() {
        if (ongoing == null && hasConnected) {
            return;
        }
        endGrace(ongoing);
        long messages = dropped.sumThenReset();
        if (ongoing == null) {
            Log.at(info, LOG, "connected to peer {}", peer);
        } else if (ongoing.isLogged()) {
            long millis = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - ongoing.startNanos);
            String drops = messages == 0 ? "" : " (" + LogText.count(messages, "message") + " dropped)";
            Log.at(info, LOG, "connected to peer {} after {} ms{}", peer, millis, drops);
        }
        ongoing = null;
        hasConnected = true;
        gracefulCloseNanos = null;
    }
}
