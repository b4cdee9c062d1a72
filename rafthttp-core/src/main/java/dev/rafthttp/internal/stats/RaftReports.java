package dev.rafthttp.internal.stats;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.LimitedExecutor;
import dev.rafthttp.internal.util.LogText;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports events to the Raft node. Reports always run on the executor, because the thread that detected the event may
 * be inside {@code send}. Exceptions from Raft are logged; JVM errors also go to the uncaught exception handler ({@link
 * FatalErrors}). Thread-safe.
 *
 * <p>Peer state reports run serially. This preserves their order, and a fault that affects all peers does not occupy
 * one thread per peer.
 *
 * <p>The removal of this member is reported only once, and remembered.
 */
public final class RaftReports {
    private static final Logger LOG = LoggerFactory.getLogger(RaftReports.class);

    private final RaftCallback raft;
    private final Executor executor;
    private final Executor serial;
    private final Clock clock;
    private final AtomicReference<@Nullable Removal> removal = new AtomicReference<>();
    private final Set<Drop> waitingDrops = ConcurrentHashMap.newKeySet();

    private record Drop(MemberId peer, long group, DropReason reason) {}

    /** @param executor must not reject a report */
    public RaftReports(RaftCallback raft, Executor executor, Clock clock) {
        this.raft = raft;
        this.executor = executor;
        this.serial = new LimitedExecutor(executor, 1);
        this.clock = clock;
    }

    public void unreachable(MemberId peer) {
        reportSerially("peer " + peer + " is unreachable", () -> raft.reportUnreachable(peer));
    }

    /** Reports that a peer has become slow or has recovered. */
    public void slow(MemberId peer, LinkStatus link) {
        reportSerially(
                "peer " + peer + " is " + (link.slow() ? "slow" : "no longer slow"), () -> raft.reportSlow(peer, link));
    }

    /** Reports the outcome of an outbound snapshot. */
    public void snapshot(Envelope snapshot, SnapshotStatus status) {
        String description = "a snapshot" + LogText.ofGroup(snapshot.group()) + " to peer " + snapshot.peer()
                + " ended with " + status;
        // Report group snapshots serially, because thousands can end at once and would otherwise occupy one thread
        // each.
        (snapshot.group() == Envelope.NO_GROUP ? executor : serial)
                .execute(() -> run(description, () -> raft.reportSnapshot(snapshot, status)));
    }

    /** Reports a dropped group message, unless an identical report is already pending. */
    public void dropped(MemberId peer, long group, DropReason reason) {
        Drop drop = new Drop(peer, group, reason);
        if (waitingDrops.add(drop)) {
            reportSerially("messages" + LogText.ofGroup(group) + " to peer " + peer + " were dropped", () -> {
                waitingDrops.remove(drop);
                raft.reportDropped(peer, group, reason);
            });
        }
    }

    /** Reports that this member has been removed, according to a peer. Only the first call has an effect. */
    public void removed(RemovedMemberException cause) {
        Removal reported = new Removal(cause.reportedBy(), clock.now(), cause.getMessage());
        if (removal.compareAndSet(null, reported)) {
            report("this member was removed", () -> raft.reportRemoved(cause));
        }
    }

    /** Returns the details of this member's removal, or empty if no peer has reported it. */
    public Optional<Removal> removal() {
        return Optional.ofNullable(removal.get());
    }

    private void report(String description, Runnable report) {
        executor.execute(() -> run(description, report));
    }

    private void reportSerially(String description, Runnable report) {
        serial.execute(() -> run(description, report));
    }

    private static void run(String description, Runnable report) {
        try {
            report.run();
        } catch (RuntimeException | Error e) {
            LOG.error("Raft failed to process the report that {}", description, e);
            FatalErrors.report(e);
        }
    }
}
