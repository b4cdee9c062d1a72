package dev.rafthttp.relay.proxy;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.health.OutageLog;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.event.Level;

/** Logs the outages of each member once, however many proxies dial it. Thread-safe. */
final class MemberOutages {
    /** Another relay routinely rejects dials until its local member requests the stream. */
    private static final Duration TOLERANCE = Duration.ofSeconds(1);

    private final Topology topology;
    private final Scheduler scheduler;
    private final Map<MemberId, OutageLog> logs = new ConcurrentHashMap<>();

    MemberOutages(Topology topology, Scheduler scheduler) {
        this.topology = topology;
        this.scheduler = scheduler;
    }

    void add(MemberId member) {
        logs.computeIfAbsent(member, id -> new OutageLog(id, scheduler, Level.WARN, TOLERANCE, false));
    }

    void forget(MemberId member) {
        logs.remove(member);
    }

    /** Handles an event of any proxy's link to a member. */
    void onEvent(MemberId member, PeerEvent event) {
        OutageLog log = logs.get(member);
        if (log == null) {
            return;
        }
        if (event instanceof PeerEvent.StreamOpened stream && topology.isDialed(member, stream.direction())) {
            log.expectShutdown(false);
            log.reached();
        } else if (event instanceof PeerEvent.StreamClosed stream
                && stream.end() == StreamEnd.GRACEFUL
                && stream.direction() == Direction.INBOUND
                && topology.isDirect(member)) {
            log.expectShutdown(true);
        } else if (event instanceof PeerEvent.DialFailed dial
                && !dial.canceled()
                // Removals logs that rejection.
                && !(dial.cause() instanceof RemovedMemberException)) {
            log.dialFailed(dial.cause());
        }
    }
}
