package dev.rafthttp.internal.health;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.ReportHandler;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reports events to the Raft node. Its {@code report} callbacks run on the executor, because the thread that emitted
 * the event may be inside {@code send}; see also {@link #on}. Exceptions from Raft are
 * logged, and JVM errors are also passed to the uncaught exception handler ({@link FatalErrors}). Thread-safe.
 *
 * <p>On the executor, callbacks about a peer's state run one at a time. This preserves their order, and prevents
 * a fault that affects all peers from occupying one thread per peer.
 *
 * <p>The removal of this member is reported only once, and its details are retained.
 */
public final class RaftReports {
    /**
     * The maximum number of pending drop reports: one per 8 KiB of heap, up to 65,536. A limit is needed because a peer
     * can report drops for any number of groups.
     */
    static final int MAX_WAITING_DROPS = (int) Math.min(1 << 16, MemoryBudget.HEAP_BYTES >> 13);

    /** The log admits this many failures at a time, so that each method can have a line. */
    private static final int REPORT_METHODS = 5;

    private final ReportHandler raft;
    private final Executor executor;
    private final Executor serial;
    private final Scheduler clock;
    private final RateLimitedLogger log;
    private final AtomicReference<@Nullable Removal> removal = new AtomicReference<>();
    private final Set<MemberId> waitingPeers = ConcurrentHashMap.newKeySet();
    private final Set<Drop> waitingDrops = ConcurrentHashMap.newKeySet();

    private record Drop(MemberId peer, long group, DropReason reason) {}

    /** @param executor runs the callbacks. Must not reject tasks */
    public RaftReports(ReportHandler raft, Executor executor, Scheduler clock) {
        this(raft, executor, new LimitedExecutor(executor, 1), clock);
    }

    private RaftReports(ReportHandler raft, Executor executor, Executor serial, Scheduler clock) {
        this.raft = raft;
        this.executor = executor;
        this.serial = serial;
        this.clock = clock;
        this.log = new RateLimitedLogger(LoggerFactory.getLogger(RaftReports.class), clock::nanoTime, REPORT_METHODS);
    }

    /**
     * Returns reports that are all passed straight to an executor.
     *
     * @param serial runs tasks in order. It may use the calling thread if the callback is thread-safe and never blocks
     */
    public static RaftReports on(Executor serial, ReportHandler raft, Scheduler clock) {
        return new RaftReports(raft, serial, serial, clock);
    }

    /** Reports that a peer is unreachable, unless that report is already pending. */
    public void unreachable(MemberId peer) {
        unreachable(peer, DropReason.UNREACHABLE);
    }

    void unreachable(MemberId peer, DropReason cause) {
        if (waitingPeers.add(peer)) {
            reportSerially("peer " + peer + " is unreachable", () -> {
                waitingPeers.remove(peer);
                raft.reportUnreachable(peer, cause);
            });
        }
    }

    /** Reports that a peer is down, and returns a stage that completes when its later messages may follow. */
    public CompletionStage<Void> down(MemberId peer) {
        CompletableFuture<Void> reported = new CompletableFuture<>();
        reportSerially("peer " + peer + " is down", () -> {
            CompletionStage<Void> passedOn = RaftCallback.ACCEPTED;
            try {
                passedOn = raft.reportDown(peer);
            } finally {
                passedOn.whenComplete((done, failure) -> reported.complete(null));
            }
        });
        return reported;
    }

    /** Reports the outcome of an outbound snapshot. */
    public void snapshot(Envelope snapshot, SnapshotStatus status) {
        String description = "a snapshot" + LogText.ofGroup(snapshot.group()) + " to peer " + snapshot.peer()
                + " ended with " + status;
        // Run the callbacks for group snapshots one at a time. Thousands of snapshots can finish at once, and each
        // would otherwise occupy a thread.
        (snapshot.group() == Envelope.NO_GROUP ? executor : serial)
                .execute(() -> run(description, () -> raft.reportSnapshot(snapshot, status)));
    }

    /**
     * Reports that a group's message was dropped, unless a callback for the same peer, group and reason is already
     * pending.
     *
     * @return false if too many reports are pending, in which case the caller must report the peer as unreachable
     */
    public boolean dropped(MemberId peer, long group, DropReason reason) {
        Drop drop = new Drop(peer, group, reason);
        // Exempt drops for unknown peers from the limit. Only the local Raft node can cause them, and an unknown peer
        // is never reported as unreachable.
        if (reason != DropReason.UNKNOWN_PEER && waitingDrops.size() >= MAX_WAITING_DROPS) {
            return waitingDrops.contains(drop);
        }
        if (waitingDrops.add(drop)) {
            reportSerially("messages" + LogText.ofGroup(group) + " to peer " + peer + " were dropped", () -> {
                waitingDrops.remove(drop);
                raft.reportDropped(peer, group, reason);
            });
        }
        return true;
    }

    /** Notifies Raft that a peer has reported the removal of this member. Only the first call has an effect. */
    public void removed(RemovedMemberException cause) {
        Removal reported = new Removal(cause.reportedBy(), clock.now(), cause.getMessage());
        if (removal.compareAndSet(null, reported)) {
            executor.execute(() -> run("this member was removed", () -> raft.reportRemoved(cause)));
        }
    }

    /** Returns the details of this member's removal, or empty if no peer has reported it. */
    public Optional<Removal> removal() {
        return Optional.ofNullable(removal.get());
    }

    private void reportSerially(String description, Runnable report) {
        serial.execute(() -> run(description, report));
    }

    private void run(String description, Runnable report) {
        try {
            Interrupts.runUserCode(report);
        } catch (Throwable e) {
            log.error("Raft callback failed while reporting that {}", description, e);
            FatalErrors.report(e);
        }
    }
}
