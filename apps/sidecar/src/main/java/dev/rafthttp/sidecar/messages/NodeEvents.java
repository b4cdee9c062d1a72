package dev.rafthttp.sidecar.messages;

import com.google.gson.JsonObject;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.internal.memory.MemoryBudget;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Publishes events to the node. Events that Raft depends on are kept in separate buffers, so that they cannot be
 * evicted by the many events that an outage generates.
 *
 * <p>Thread-safe. No method blocks.
 */
public final class NodeEvents {
    private static final Logger LOG = LoggerFactory.getLogger(NodeEvents.class);

    private static final String SNAPSHOT_PROGRESS = "snapshot-progress";
    private static final String MESSAGE_DROPPED = "message-dropped";

    /**
     * Buffer capacity for snapshot results. Each completed snapshot emits two events, and all pending snapshots (512 by
     * default) may fail at once.
     */
    private static final int SNAPSHOT_END_EVENTS = 4096;

    /**
     * Buffer capacity for events that report dropped group messages. Each event needs up to 6 KB, so the buffer uses
     * less than 3% of the heap.
     */
    private static final int DROP_EVENTS = (int) Math.min(EventLog.CAPACITY, MemoryBudget.HEAP_BYTES >> 18);

    private final MemberId member;
    private final MemberNames names;
    private final EventLog.Buffer snapshots;
    private final EventLog.Buffer activity;
    private final EventLog.Buffer others;
    private final EventLog.Buffer outages;
    private final EventLog.Buffer progress;
    private final EventLog.Buffer drops;
    private final AtomicLong dropEvents = new AtomicLong();

    private record Peer(MemberId peer) {}

    private record Delay(MemberId peer, double score, long delayNanos, long baselineNanos, int lostStreams) {}

    /** @param replica the recipient's replica ID, present only for a group snapshot */
    private record SnapshotEnd(
            MemberId peer, String status, Optional<String> group, Optional<String> replica, Optional<String> error) {}

    private record Drops(MemberId peer, DropReason reason, List<String> groups) {}

    private record Removal(MemberId member, MemberId reportedBy, String reason) {}

    /**
     * @param log receives the events
     * @param member the local member ID
     * @param names the member names for log messages
     */
    public NodeEvents(EventLog log, MemberId member, MemberNames names) {
        this.member = member;
        this.names = names;
        snapshots = log.newBuffer(SNAPSHOT_END_EVENTS);
        activity = log.newBuffer();
        others = log.newBuffer();
        outages = log.newLatestOnlyBuffer();
        progress = log.newLatestOnlyBuffer();
        drops = log.newLatestOnlyBuffer(DROP_EVENTS);
    }

    /** Reports an unreachable peer. Called once per outage, and at most once per second while messages are dropped. */
    public void unreachable(MemberId peer) {
        // Log at debug level, because the transport already logs the cause.
        LOG.debug("peer {} is unreachable", names.displayName(peer));
        outages.add("unreachable", peer.toString(), new Peer(peer));
    }

    /** Reports the result of sending a snapshot, and the cause of a failure if it is known. */
    public void snapshot(Envelope snapshot, SnapshotStatus status, Optional<String> error) {
        MemberId peer = snapshot.peer();
        long group = snapshot.group();
        long replica = snapshot.message().getTo();
        LOG.atLevel(group == Envelope.NO_GROUP ? Level.INFO : Level.DEBUG)
                .log(
                        "snapshot to peer {}{} completed with status {}",
                        names.displayName(peer),
                        MessageText.ofGroup(group),
                        status);
        Optional<String> inGroup = Documents.group(group);
        snapshots.add(
                "snapshot-status",
                new SnapshotEnd(
                        peer,
                        status.name().toLowerCase(Locale.ROOT),
                        inGroup,
                        inGroup.map(any -> Long.toUnsignedString(replica)),
                        error));
    }

    /**
     * Publishes the groups whose messages to a peer were dropped. If this event is evicted before it is read, it is not
     * reported as missed, because Raft detects lost messages on its own.
     */
    void groupsDropped(MemberId peer, DropReason reason, List<Long> groups) {
        drops.add(
                "groups-dropped",
                Long.toString(dropEvents.incrementAndGet()),
                new Drops(
                        peer,
                        reason,
                        groups.stream().map(Long::toUnsignedString).toList()));
    }

    /** Reports that a peer became active or inactive. The transport logs outages and recoveries. */
    public void active(MemberId peer, boolean active) {
        LOG.debug("peer {} is {}", names.displayName(peer), active ? "active" : "inactive");
        activity.add(active ? "peer-active" : "peer-inactive", new Peer(peer));
    }

    /** Reports that a peer became slow or recovered. */
    public void slow(MemberId peer, LinkStatus link) {
        activity.add(
                link.slow() ? "peer-slow" : "peer-recovered",
                new Delay(peer, link.score(), link.delayNanos(), link.baselineNanos(), link.lostStreams()));
    }

    /** Reports that a peer considers the local member removed from the cluster. The node must stop. */
    public void removed(RemovedMemberException cause) {
        LOG.error(
                "member {} was removed from the cluster (reported by peer {}: {}); stop the Raft node",
                names.displayName(member),
                names.displayName(cause.reportedBy()),
                cause.getMessage());
        others.announce("member-removed", new Removal(member, cause.reportedBy(), String.valueOf(cause.getMessage())));
    }

    /** Reports the progress of an outgoing snapshot. */
    public void snapshotSending(String id, JsonObject data) {
        progress.add(SNAPSHOT_PROGRESS, id, data);
    }

    /** Reports the final state of an outgoing snapshot. */
    public void snapshotEnded(String id, JsonObject data) {
        progress.forget(id);
        snapshots.add(SNAPSHOT_PROGRESS, data);
    }

    /** Discards the progress event of an upload that never started. */
    public void snapshotWithdrawn(String id) {
        progress.forget(id);
    }

    /** Reports the progress of an incoming snapshot. */
    public void snapshotReceiving(MemberId peer, long group, JsonObject data) {
        progress.add("snapshot-receiving", peer + MessageText.ofGroup(group), data);
    }

    /** Reports a batch of dropped outgoing messages that share a drop reason. */
    public void messagesDropped(String reason, Object data) {
        outages.add(MESSAGE_DROPPED, MESSAGE_DROPPED + " " + reason, data);
    }
}
