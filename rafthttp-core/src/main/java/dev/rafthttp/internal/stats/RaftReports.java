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
 * Reports events to the Raft node. Each report runs on the executor, never on the thread that noticed the event,
 * because that thread may be inside {@code send}. An exception that Raft throws is only logged; an error of the JVM
 * also goes to the uncaught exception handler ({@link FatalErrors}). Any thread.
 *
 * <p>Reports about the state of peers run one after the other. So Raft hears of changes in their order, and a fault that hits all
 * peers together does not take a thread for each.
 *
 * <p>The removal of this member is reported only once, and remembered.
 */
public final class RaftReports {
    private static final Logger LOG = LoggerFactory.getLogger(RaftReports.class);

    private final RaftCallback raft;
    private final Executor executor;
    private final Executor inTurn;
    private final Clock clock;
    private final AtomicReference<@Nullable Removal> removal = new AtomicReference<>();
    private final Set<Drop> waitingDrops = ConcurrentHashMap.newKeySet();

    private record Drop(MemberId peer, long group, DropReason reason) {}

    /** @param executor must not reject a report */
    public RaftReports(RaftCallback raft, Executor executor, Clock clock) {
        this.raft = raft;
        this.executor = executor;
        this.inTurn = new LimitedExecutor(executor, 1);
        this.clock = clock;
    }

    /** A peer cannot be reached. */
    public void unreachable(MemberId peer) {
        reportInTurn("peer " + peer + " is unreachable", () -> raft.reportUnreachable(peer));
    }

    /** A peer became slow, or is no longer slow. */
    public void slow(MemberId peer, LinkStatus link) {
        reportInTurn(
                "peer " + peer + " is " + (link.slow() ? "slow" : "no longer slow"), () -> raft.reportSlow(peer, link));
    }

    /** The sending of a snapshot has ended. */
    public void snapshot(Envelope snapshot, SnapshotStatus status) {
        String what = "a snapshot" + LogText.ofGroup(snapshot.group()) + " to peer " + snapshot.peer() + " ended with "
                + status;
        // Thousands of groups can end their snapshots at once, and must not take a thread each.
        (snapshot.group() == Envelope.NO_GROUP ? executor : inTurn)
                .execute(() -> run(what, () -> raft.reportSnapshot(snapshot, status)));
    }

    /** A message of a group was dropped. Nothing is added while an equal report waits. */
    public void dropped(MemberId peer, long group, DropReason reason) {
        Drop drop = new Drop(peer, group, reason);
        if (waitingDrops.add(drop)) {
            reportInTurn("messages" + LogText.ofGroup(group) + " to peer " + peer + " were dropped", () -> {
                waitingDrops.remove(drop);
                raft.reportDropped(peer, group, reason);
            });
        }
    }

    /** A peer says that this member has been removed. Only the first call is reported. */
    public void removed(RemovedMemberException cause) {
        Removal told = new Removal(cause.reportedBy(), clock.now(), cause.getMessage());
        if (removal.compareAndSet(null, told)) {
            report("this member was removed", () -> raft.reportRemoved(cause));
        }
    }

    /** The first peer that said that this member has been removed, and its words; empty if no peer has said so. */
    public Optional<Removal> removal() {
        return Optional.ofNullable(removal.get());
    }

    private void report(String what, Runnable report) {
        executor.execute(() -> run(what, report));
    }

    private void reportInTurn(String what, Runnable report) {
        inTurn.execute(() -> run(what, report));
    }

    private static void run(String what, Runnable report) {
        try {
            report.run();
        } catch (RuntimeException | Error e) {
            LOG.error("Raft failed to take the report that {}", what, e);
            FatalErrors.report(e);
        }
    }
}
