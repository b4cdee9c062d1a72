package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.util.LogLimiter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Warns once when a member becomes unreachable, however many proxies and lanes notice it. Later reasons within the same
 * outage are warnings only if they will not go away by themselves. Any thread; guarded by its own lock.
 */
final class OutageLog {
    private static final Logger LOG = LoggerFactory.getLogger(OutageLog.class);

    /** A next hop may word each of its responses in another way. */
    private final LogLimiter laterReasons = new LogLimiter(System::nanoTime);

    /** The last reason of each dial that has not succeeded since. */
    private final Map<Dial, String> failing = new HashMap<>();

    private final Set<MemberId> unreachable = new HashSet<>();

    /** A stream that one proxy dials at the next hop of a member. */
    record Dial(MemberId proxy, MemberId member, StreamType type) {}

    synchronized void failed(Dial dial, RaftTransportException cause) {
        // The time that a dial is given changes from dial to dial.
        String reason = cause.getMessage().replaceAll("\\d{1,19} ms", "");
        boolean isNewReason = !failing.containsValue(reason);
        // A member that starts accepts some streams before others. Those still belong to the last outage.
        if (failing.put(dial, reason) == null && unreachable.add(dial.member())) {
            LOG.warn("member {} is unreachable: {}", dial.member(), cause.getMessage());
        } else if (isNewReason && laterReasons.acquire() >= 0) {
            LOG.atLevel(cause.isPermanent() ? Level.WARN : Level.INFO)
                    .log("member {} is still unreachable: {}", dial.member(), cause.getMessage());
        }
    }

    synchronized void succeeded(Dial dial) {
        failing.remove(dial);
        if (unreachable.remove(dial.member())) {
            LOG.info("member {} is reachable again", dial.member());
        }
    }

    /** The member has been removed. */
    synchronized void forget(MemberId member) {
        failing.keySet()
                .removeIf(dial -> dial.member().equals(member) || dial.proxy().equals(member));
        unreachable.remove(member);
    }
}
