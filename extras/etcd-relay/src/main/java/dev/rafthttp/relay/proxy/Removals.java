package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.concurrent.Scheduler;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the members that a peer rejects as removed from the cluster, and the notices for their relays. Thread-safe. */
final class Removals {
    private static final Logger LOG = LoggerFactory.getLogger(Removals.class);

    /** How long a notice is retained. This is long enough for the other relay to redial several times. */
    private static final Duration NOTICE_TTL = Duration.ofSeconds(5);

    private final Scheduler scheduler;
    private final RelayEvents events;

    /** Used only for status reporting. */
    private final Map<MemberId, Removal> reported = new ConcurrentHashMap<>();

    private final Map<Link, RaftTransportException> notices = new ConcurrentHashMap<>();

    Removals(Scheduler scheduler, RelayEvents events) {
        this.scheduler = scheduler;
        this.events = events;
    }

    /** Records that a peer has rejected a member. Only the first rejection is logged and published. */
    void onRejected(MemberId member, RemovedMemberException cause) {
        Removal removal = Removal.reported(member, cause);
        if (reported.putIfAbsent(member, removal) == null) {
            LOG.warn("a peer reported that member {} was removed from the cluster: {}", member, cause.getMessage());
            events.memberRemoved(removal);
        }
    }

    /** Forgets a member's removal if the peer that reported it has opened a stream with that member after all. */
    void onAccepted(MemberId member, MemberId peer) {
        reported.computeIfPresent(
                member, (id, removal) -> removal.reportedBy().equals(Optional.of(peer)) ? null : removal);
    }

    void forget(MemberId member) {
        reported.remove(member);
    }

    Map<MemberId, Removal> all() {
        return Map.copyOf(reported);
    }

    /** Retains a rejection until the other relay next offers a source for the link. */
    void addNotice(Link link, RemovedMemberException cause) {
        notices.put(link, cause);
        scheduler.schedule(() -> notices.remove(link, cause), NOTICE_TTL.toNanos());
    }

    Optional<RaftTransportException> takeNotice(Link link) {
        return Optional.ofNullable(notices.remove(link));
    }
}
