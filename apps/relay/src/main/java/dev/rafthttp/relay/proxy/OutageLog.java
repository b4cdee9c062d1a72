package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.util.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one line when a member becomes unreachable and one when it recovers, regardless of how many proxies and lanes
 * are dialing it. The first line is a warning unless the member shut down cleanly. Thread-safe.
 */
final class OutageLog {
    private static final Logger LOG = LoggerFactory.getLogger(OutageLog.class);

    /**
     * Outages shorter than this are not logged, because another relay routinely rejects dials until its local member
     * requests the stream.
     */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** An outage that begins within this time after a graceful close is logged as a shutdown. */
    private static final long SHUTDOWN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Clock clock;
    private final Map<MemberId, Outage> outages = new HashMap<>();
    private final Map<MemberId, Long> gracefulCloseNanos = new HashMap<>();

    /** The most severe event that has been logged for an outage. The constants are in increasing order of severity. */
    private enum Logged {
        NOTHING,
        SHUTDOWN,
        UNREACHABLE,
        /** A failure that requires operator action, such as a cluster ID mismatch. */
        REJECTION
    }

    private record Outage(long startNanos, Logged logged) {}

    OutageLog(Clock clock) {
        this.clock = clock;
    }

    synchronized void onClosedGracefully(MemberId member) {
        gracefulCloseNanos.put(member, clock.nanoTime());
    }

    synchronized void onDialFailed(MemberId member, RaftTransportException cause) {
        long now = clock.nanoTime();
        Outage outage = outages.computeIfAbsent(member, key -> new Outage(now, Logged.NOTHING));
        Logged kind = classify(member, outage, cause);
        if (now - outage.startNanos() < GRACE_NANOS || kind.compareTo(outage.logged()) <= 0) {
            return;
        }
        outages.put(member, new Outage(outage.startNanos(), kind));
        if (kind == Logged.SHUTDOWN) {
            LOG.info("member {} has shut down", member);
        } else {
            LOG.warn("member {} is unreachable: {}", member, cause.getMessage());
        }
    }

    private Logged classify(MemberId member, Outage outage, RaftTransportException cause) {
        if (cause.isPermanent()) {
            return Logged.REJECTION;
        }
        Long closed = gracefulCloseNanos.get(member);
        return closed != null && outage.startNanos() - closed < SHUTDOWN_NANOS ? Logged.SHUTDOWN : Logged.UNREACHABLE;
    }

    synchronized void onDialSucceeded(MemberId member) {
        gracefulCloseNanos.remove(member);
        Outage outage = outages.remove(member);
        if (outage != null && outage.logged() != Logged.NOTHING) {
            long seconds = TimeUnit.NANOSECONDS.toSeconds(clock.nanoTime() - outage.startNanos());
            LOG.info("member {} is reachable again after {} s", member, seconds);
        }
    }

    synchronized void forget(MemberId member) {
        gracefulCloseNanos.remove(member);
        outages.remove(member);
    }
}
