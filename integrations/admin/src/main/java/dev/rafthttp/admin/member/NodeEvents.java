package dev.rafthttp.admin.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.admin.events.Coalescer;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a member's events for the dashboard and operators. Frequent kinds have buffers of their own, so that an
 * outage does not evict the other events. Thread-safe; no method blocks.
 */
public final class NodeEvents implements TransportListener {
    /** Explains {@link DropReason#GROUPS_UNSUPPORTED}. */
    public static final String GROUPS_UNSUPPORTED = "the peer does not support groups";

    private static final Logger LOG = LoggerFactory.getLogger(NodeEvents.class);

    private static final String MESSAGE_DROPPED = "message-dropped";
    private static final long DROP_INTERVAL_MILLIS = 1_000;

    private final MemberId member;
    private final Function<MemberId, String> names;
    private final EventLog.Buffer changes;
    private final EventLog.Buffer outages;
    private final EventLog.Buffer replicas;
    private final Coalescer.Later later;
    private final Coalescer<DropReason, Drop> drops = new Coalescer<>(DROP_INTERVAL_MILLIS, this::publish);
    private final Map<DropReason, LongAdder> unsent = new ConcurrentHashMap<>();

    /** One rate-limited logger per reason, so that one kind of error does not suppress another. */
    private final RateLimitedLogger dropLog = new RateLimitedLogger(NodeEvents.class);

    @GuardedBy("this") private ProblemTable.Report problems = ProblemTable.Report.NONE;

    private record Peer(MemberId peer) {}

    private record Node(MemberId member, Optional<String> reason) {}

    private record Removal(MemberId member, MemberId reportedBy, String reason) {}

    private record Drop(String type, long from, long to, long group, String error) {}

    /** All fields after {@code total} describe the last dropped message. */
    private record Dropped(
            String reason,
            long messages,
            long total,
            String type,
            String from,
            String to,
            Optional<String> group,
            String error) {}

    /** @param names formats a member for the log */
    public NodeEvents(EventLog log, MemberId member, Function<MemberId, String> names, Coalescer.Later later) {
        this.member = member;
        this.names = names;
        this.later = later;
        changes = log.newBuffer();
        outages = log.newLatestOnlyBuffer();
        replicas = log.newLatestOnlyBuffer();
    }

    @Override
    public PeerListener forPeer(MemberId peer) {
        return event -> {
            if (event instanceof PeerEvent.ActiveChanged change) {
                active(peer, change.active());
            } else if (event instanceof PeerEvent.Unreachable) {
                unreachable(peer);
            } else if (event instanceof PeerEvent.Dropped drop && drop.direction() == Direction.OUTBOUND) {
                dropped(peer, drop);
            }
        };
    }

    /** Reports an unreachable peer. The transport logs the cause. */
    public void unreachable(MemberId peer) {
        outages.add("unreachable", peer.toString(), new Peer(peer));
    }

    /** Reports that a peer became active or inactive. */
    public void active(MemberId peer, boolean active) {
        changes.add(active ? "peer-active" : "peer-inactive", new Peer(peer));
    }

    /** Reports that a node has attached to the sidecar. */
    public synchronized void nodeAttached() {
        problems = ProblemTable.Report.NONE;
        changes.add("node-attached", new Node(member, Optional.empty()));
    }

    public void nodeDetached(String reason) {
        changes.add("node-detached", new Node(member, Optional.of(reason)));
    }

    /**
     * Reports those of the node's problems that are new.
     *
     * @param current is called with a lock held, so that concurrent changes are reported in order
     */
    public synchronized void problemsChanged(Supplier<ProblemTable.Report> current) {
        ProblemTable.Report known = problems;
        problems = current.get();
        for (int i = 0; i < problems.replicas().size(); i++) {
            String problem = problems.replicas().get(i);
            if (!known.replicas().contains(problem)) {
                // The sentence after the listed ones only counts the others, so it supersedes its earlier versions.
                String subject = i < ProblemTable.MAX_LISTED ? member + " " + problem : member.toString();
                replicas.add("replica-failed", subject, new Node(member, Optional.of(problem)));
            }
        }
        if (known.stopCause().isEmpty() && problems.stopCause().isPresent()) {
            changes.add("member-stopped", new Node(member, problems.stopCause()));
        }
    }

    /** Reports that a peer considers the local member removed from the cluster, and returns a description. */
    public String removed(RemovedMemberException cause) {
        String description = "member " + names.apply(member) + " was removed from the cluster (reported by peer "
                + names.apply(cause.reportedBy()) + ": " + cause.getMessage() + ")";
        LOG.error("{}; stop the Raft node", description);
        changes.announce("member-removed", new Removal(member, cause.reportedBy(), String.valueOf(cause.getMessage())));
        return description;
    }

    /** Counts, logs and reports a message that the sidecar dropped before passing it to the transport. */
    public void unsent(RoutedMessage routed, DropReason reason, String error) {
        countUnsent(reason);
        String type = routed.message().getSerializedSize() == 0 ? "message" : LogText.type(routed.message());
        drops.add(reason, new Drop(type, routed.from(), routed.to(), routed.group(), error), later);
        dropLog.forReason(reason)
                .warn(
                        "dropped outgoing {} for member {} ({}): {}",
                        type + MessageText.ofGroup(routed.group()),
                        routed.to() == 0 ? "0" : names.apply(new MemberId(routed.to())),
                        reason.label(),
                        error);
    }

    /** Only counts an unsent message. A snapshot has its own log line and event. */
    public void countUnsent(DropReason reason) {
        unsent.computeIfAbsent(reason, any -> new LongAdder()).increment();
    }

    /** Reports a drop that the node has caused. The transport has counted and logged it. */
    private void dropped(MemberId peer, PeerEvent.Dropped drop) {
        DropReason reason = drop.reason();
        if (reason == DropReason.TOO_LARGE || reason == DropReason.GROUPS_UNSUPPORTED) {
            String error = reason == DropReason.TOO_LARGE ? drop.error() : GROUPS_UNSUPPORTED;
            String type = LogText.type(drop.envelope().message());
            drops.add(reason, new Drop(type, member.value(), peer.value(), drop.group(), error), later);
        }
    }

    private void publish(DropReason reason, long count, long total, Drop last, Instant time) {
        outages.add(
                MESSAGE_DROPPED,
                MESSAGE_DROPPED + " " + reason.label(),
                new Dropped(
                        reason.label(),
                        count,
                        total,
                        last.type,
                        Long.toHexString(last.from),
                        Long.toHexString(last.to),
                        Documents.group(last.group),
                        last.error),
                time);
    }

    /** Returns the number of {@linkplain #unsent(RoutedMessage, DropReason, String) unsent} messages by reason. */
    public Map<DropReason, Long> unsent() {
        Map<DropReason, Long> totals = new EnumMap<>(DropReason.class);
        unsent.forEach((reason, count) -> totals.put(reason, count.sum()));
        return totals;
    }
}
