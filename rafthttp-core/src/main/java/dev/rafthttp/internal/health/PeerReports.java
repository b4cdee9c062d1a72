package dev.rafthttp.internal.health;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Decides what to report to Raft about one peer. It is reported as unreachable at the start of an outage, and whenever
 * messages are lost, but at most once per second. Once it is closed, only the results of its snapshots are reported.
 * Thread-safe.
 */
public final class PeerReports implements InternalListener {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MemberId peer;
    private final RaftReports raft;
    private final PeerListener listeners;
    private final Scheduler clock;

    /**
     * The cause of the report that is due, or null if none is. Only the thread that fills it, or the timer that this
     * thread starts, may access {@link #nextReportNanos}.
     */
    private final AtomicReference<@Nullable DropReason> due = new AtomicReference<>();

    private long nextReportNanos;

    /** Whether Raft has been told since the peer was last reached. A dial loses no message, so once is enough. */
    private volatile boolean isReported;

    private volatile boolean closed;

    public PeerReports(MemberId peer, RaftReports raft, PeerListener listeners, Scheduler clock) {
        this.peer = peer;
        this.raft = raft;
        this.listeners = listeners;
        this.clock = clock;
        this.nextReportNanos = clock.nanoTime();
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.Dropped drop && drop.direction() == Direction.OUTBOUND) {
            dropped(drop);
        } else if (event instanceof PeerEvent.DialFailed dial) {
            checkRemoved(dial.cause());
            if (!dial.canceled() && !isReported) {
                unreachable();
            }
        } else if (event instanceof PeerEvent.StreamClosed stream && stream.isOutboundLoss()) {
            unreachable();
        }
    }

    @Override
    public void onEvent(InternalEvent event) {
        if (event instanceof InternalEvent.DroppedByPeer drop) {
            lost(drop.group(), DropReason.BACKLOG_FULL);
        } else if (event instanceof InternalEvent.PostFailed post) {
            checkRemoved(post.cause());
            if (post.inDoubt() && post.envelope().group() == Envelope.NO_GROUP) {
                unreachable();
            }
        } else if (event instanceof InternalEvent.SnapshotReported result) {
            raft.snapshot(
                    result.snapshot(), result.failure().isEmpty() ? SnapshotStatus.FINISH : SnapshotStatus.FAILURE);
        }
    }

    private void checkRemoved(Throwable cause) {
        if (cause instanceof RemovedMemberException notice) {
            raft.removed(notice);
        }
    }

    private void dropped(PeerEvent.Dropped drop) {
        if (drop.reason() == DropReason.CLOSED) {
            return;
        }
        if (drop.group() == Envelope.NO_GROUP) {
            // One report covers many drops, and states the cause of the last.
            schedule(due.getAndSet(drop.reason()) == null);
        } else if (drop.lane() != Lane.PIPELINE) {
            // A group uses the pipeline lane only for snapshots, which have their own report.
            lost(drop.group(), drop.reason());
        }
    }

    /** Reports a loss to its group only, unless the cause affects all groups. */
    private void lost(long group, DropReason reason) {
        boolean affectsAll =
                group == Envelope.NO_GROUP || reason == DropReason.STREAM_LOST || reason == DropReason.UNREACHABLE;
        if (!closed && (affectsAll || !raft.dropped(peer, group, reason))) {
            unreachable();
        }
    }

    void unreachable() {
        schedule(due.compareAndSet(null, DropReason.UNREACHABLE));
    }

    /** @param isNew false if a report was already due, and is therefore scheduled */
    private void schedule(boolean isNew) {
        isReported = true;
        if (isNew && !closed) {
            long delay = nextReportNanos - clock.nanoTime();
            if (delay > 0) {
                clock.schedule(this::report, delay);
            } else {
                report();
            }
        }
    }

    private void report() {
        nextReportNanos = clock.nanoTime() + INTERVAL_NANOS;
        DropReason cause = Objects.requireNonNull(due.getAndSet(null));
        if (!closed) {
            listeners.onEvent(new PeerEvent.Unreachable());
            raft.unreachable(peer, cause);
        }
    }

    void reached() {
        isReported = false;
    }

    void close() {
        closed = true;
    }
}
