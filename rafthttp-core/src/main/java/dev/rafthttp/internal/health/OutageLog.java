package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.protocol.RejectedException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs one line when a peer becomes unreachable and one when it recovers, regardless of how many streams, dials and
 * messages fail in between. The first line is a warning, unless the peer has shut down cleanly.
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

    /** What the log has said about the peer. */
    private enum Logged {
        NOTHING,
        CONNECTED,
        /** A stream was lost. The warning is deferred until the grace period expires. */
        LOST,
        SHUT_DOWN,
        UNREACHABLE,
        /** The peer is unreachable, but the tolerance or the rate limit has suppressed the warning so far. */
        SUPPRESSED
    }

    private final MemberId peer;
    private final Scheduler clock;
    private final long toleranceNanos;
    private final Level warn;
    private final Level info;
    private final RateLimitedLogger limiter;
    private final LongAdder dropped = new LongAdder();

    @GuardedBy("this") private final Set<String> rejections = new HashSet<>();

    @GuardedBy("this") private boolean isShutdownExpected;

    @GuardedBy("this") private long gracefulCloseNanos;

    @GuardedBy("this") private long startNanos;

    @GuardedBy("this") private String lossWarning = "";

    @GuardedBy("this") private Scheduler.Cancellable graceTimer = Scheduler.Cancellable.NONE;

    @GuardedBy("this") private Logged logged = Logged.NOTHING;

    /**
     * @param level WARN, or DEBUG if the application logs outages itself
     * @param tolerance how long dials may fail before anything is logged
     */
    public OutageLog(MemberId peer, Scheduler clock, Level level, Duration tolerance) {
        this.toleranceNanos = tolerance.toNanos();
        this.peer = peer;
        this.clock = clock;
        this.warn = level;
        this.info = level == Level.WARN ? Level.INFO : level;
        this.limiter = new RateLimitedLogger(LOG, clock::nanoTime, MAX_OUTAGES);
    }

    @GuardedBy("this") private boolean isOngoing() {
        return logged != Logged.NOTHING && logged != Logged.CONNECTED;
    }

    void messageDropped() {
        dropped.increment();
    }

    /**
     * Sets whether a shutdown is expected. A peer that closes its stream gracefully is either about to open another one
     * or shutting down.
     */
    public synchronized void expectShutdown(boolean isExpected) {
        if (isShutdownExpected && !isExpected) {
            // The peer has restarted within the grace period.
            endGrace();
        }
        isShutdownExpected = isExpected;
        gracefulCloseNanos = clock.nanoTime();
    }

    synchronized void streamLost(Throwable cause) {
        String reason = Failures.brief(Objects.requireNonNullElse(cause.getCause(), cause));
        if (!isOngoing()) {
            lossWarning = "lost connection to peer " + peer + ": " + reason + "; reconnecting";
            start();
            logged = Logged.LOST;
            graceTimer = clock.schedule(this::endGrace, GRACE_NANOS);
        }
    }

    private synchronized void endGrace() {
        if (logged == Logged.LOST) {
            graceTimer.cancel();
            logStart(lossWarning);
        }
    }

    /**
     * Logs a failed dial. Rejections are logged even during an outage, because they indicate a running but
     * misconfigured peer.
     */
    public synchronized void dialFailed(RaftTransportException cause) {
        start();
        if (clock.nanoTime() - startNanos < toleranceNanos) {
            return;
        }
        String line = cause.getMessage() + "; retrying";
        if (!isRejection(cause)) {
            failed(line);
        } else if (logged != Logged.UNREACHABLE) {
            rejections.add(line);
            warn(line);
        } else if (rejections.size() < MAX_REJECTIONS && rejections.add(line)) {
            Log.at(info, LOG, "{}", line);
        }
    }

    private static boolean isRejection(RaftTransportException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof RejectedException rejected
                    && rejected.rejection().isReceived()) {
                return !rejected.rejection().isUnavailable();
            }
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
        failed("peer " + peer + " has been silent for " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms");
    }

    /** Records the start of an outage, unless an ongoing outage has already been logged. */
    private synchronized void failed(String line) {
        start();
        if (logged == Logged.SUPPRESSED) {
            logStart(line);
        }
    }

    @GuardedBy("this") private void logStart(String line) {
        if (isShutdownExpected && startNanos - gracefulCloseNanos < SHUTDOWN_NANOS) {
            logged = Logged.SHUT_DOWN;
            Log.at(info, LOG, "peer {} has shut down", peer);
        } else {
            warn(line);
        }
    }

    @GuardedBy("this") private void warn(String line) {
        logged = limiter.log(warn, "{}", line) ? Logged.UNREACHABLE : Logged.SUPPRESSED;
    }

    @GuardedBy("this") private void start() {
        if (!isOngoing()) {
            startNanos = clock.nanoTime();
            logged = Logged.SUPPRESSED;
        }
    }

    /** Ends the outage, if there is one. */
    public synchronized void reached() {
        if (logged == Logged.CONNECTED) {
            return;
        }
        endGrace();
        long messages = dropped.sumThenReset();
        if (logged == Logged.NOTHING) {
            Log.at(info, LOG, "connected to peer {}", peer);
        } else if (logged != Logged.SUPPRESSED) {
            long millis = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos);
            String drops = messages == 0 ? "" : " (" + LogText.count(messages, "message") + " dropped)";
            Log.at(info, LOG, "connected to peer {} after {} ms{}", peer, millis, drops);
        }
        logged = Logged.CONNECTED;
        isShutdownExpected = false;
        rejections.clear();
    }
}
