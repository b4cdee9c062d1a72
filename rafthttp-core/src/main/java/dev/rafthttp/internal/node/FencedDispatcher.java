package dev.rafthttp.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.concurrent.Stages;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives {@link RaftCallback#reportDown} its place among the messages of one peer, although these wait in several queues
 * and overtake each other. A fence holds back later messages until Raft has accepted the earlier ones and has received
 * the report.
 *
 * <p>Ungrouped proposals do not delay the report, because they may be waiting for the election that it starts.
 *
 * <p>Thread-safe. The monitor is acquired only while there is a fence, and is not held while calling other code.
 */
public final class FencedDispatcher {
    /**
     * How long a group may delay the report, which all groups need. Its backlog is then dropped. A longer wait would
     * gain nothing over a typical election timeout.
     */
    private static final long GROUP_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Dispatcher queues;
    private final Executor pool;
    private final Scheduler timer;

    /** The messages that Raft has not accepted yet, except for those in {@link #heldByGroups}. */
    private final AtomicInteger waiting = new AtomicInteger();

    /** The incomplete stages of groups. */
    private final AtomicInteger heldByGroups = new AtomicInteger();

    /** Written with the monitor held. */
    private volatile @Nullable Fence fence;

    /** What has arrived behind the fence, in order. It is short, because each message pauses its source. */
    @GuardedBy("this") private final List<Runnable> behind = new ArrayList<>();

    @GuardedBy("this") private boolean endsWithReport;

    private volatile boolean closed;

    public FencedDispatcher(RaftNode node, Dispatcher.Context context, Dispatcher.Handler handler, Scheduler timer) {
        this.pool = context.pool();
        this.timer = timer;
        this.queues = node.openDispatcher(context, new Counting(handler));
    }

    private static boolean delaysReport(Envelope envelope) {
        return envelope.group() != Envelope.NO_GROUP || Dispatcher.pausesStream(envelope);
    }

    /** See {@link Dispatcher#dispatch}. */
    public @Nullable CompletionStage<Void> dispatch(Envelope envelope) {
        // Count the message first, so that a concurrent fence either waits for it or is seen here.
        if (delaysReport(envelope)) {
            waiting.incrementAndGet();
        }
        CompletionStage<Void> accepted = fence == null ? null : waitBehindFence(envelope);
        if (accepted == null) {
            return queues.dispatch(envelope);
        }
        uncount(envelope);
        return accepted;
    }

    private synchronized @Nullable CompletionStage<Void> waitBehindFence(Envelope envelope) {
        if (fence == null) {
            return null;
        }
        CompletableFuture<Void> lifted = new CompletableFuture<>();
        behind.add(() -> lifted.complete(null));
        endsWithReport = false;
        return lifted.thenCompose(done -> Objects.requireNonNullElse(dispatch(envelope), RaftCallback.ACCEPTED));
    }

    /**
     * Makes a report between the messages so far and all later ones. Consecutive pending reports are merged.
     *
     * @param report must not block, and returns a stage that completes when later messages may follow
     */
    public void report(Supplier<CompletionStage<Void>> report) {
        Fence raised;
        synchronized (this) {
            if (closed || (fence != null && endsWithReport)) {
                return;
            }
            endsWithReport = true;
            if (fence != null) {
                behind.add(() -> report(report));
                return;
            }
            raised = new Fence(report);
            fence = raised;
        }
        raised.reportIfDue();
        raised.limitWait();
    }

    private void uncount(Envelope envelope) {
        if (delaysReport(envelope)) {
            decrement(waiting);
        }
    }

    private void decrement(AtomicInteger count) {
        count.decrementAndGet();
        Fence current = fence;
        if (current != null) {
            current.reportIfDue();
        }
    }

    private List<Runnable> removeFence() {
        List<Runnable> released;
        Fence removed;
        synchronized (this) {
            removed = fence;
            fence = null;
            released = List.copyOf(behind);
            behind.clear();
        }
        if (removed != null) {
            removed.deadline.cancel();
        }
        return released;
    }

    /** Drops all queued and later messages, and a pending report. Idempotent. */
    public void close() {
        closed = true;
        queues.close();
        removeFence().forEach(Runnable::run);
    }

    /** A report that is waiting for earlier messages, or is being made. */
    private final class Fence {
        private final Supplier<CompletionStage<Void>> report;
        private final AtomicBoolean isReported = new AtomicBoolean();
        private volatile boolean waitsForGroups = true;
        private volatile Cancellable deadline = Cancellable.NONE;

        Fence(Supplier<CompletionStage<Void>> report) {
            this.report = report;
        }

        void reportIfDue() {
            boolean isDue = waiting.get() == 0 && (!waitsForGroups || heldByGroups.get() == 0);
            if (isDue && !closed && isReported.compareAndSet(false, true)) {
                report.get().whenComplete((done, failure) -> lift());
            }
        }

        /** The pool dispatches what has waited, because the report may have completed on any thread. */
        private void lift() {
            List<Runnable> released = removeFence();
            if (!released.isEmpty()) {
                pool.execute(() -> released.forEach(Runnable::run));
            }
        }

        /** Repeats while the report waits for the node's executor, because further groups may stall. */
        void limitWait() {
            if (!isReported.get() && !closed) {
                deadline = timer.schedule(this::onDeadline, GROUP_WAIT_NANOS);
            }
        }

        private boolean isPeerBack() {
            synchronized (FencedDispatcher.this) {
                return !behind.isEmpty();
            }
        }

        private void onDeadline() {
            // Later messages pause their source, which may be a session with the messages that Raft is waiting for. The
            // report is only a hint, and is outdated by then.
            if (waiting.get() > 0 && isPeerBack() && isReported.compareAndSet(false, true)) {
                lift();
            } else if (!isReported.get()) {
                waitsForGroups = false;
                if (heldByGroups.get() > 0) {
                    queues.dropStalledGroups();
                }
                reportIfDue();
                limitWait();
            }
        }
    }

    /** Notices when Raft has accepted a message, or will never get it. */
    private final class Counting implements Dispatcher.Handler {
        private final Dispatcher.Handler next;

        Counting(Dispatcher.Handler next) {
            this.next = next;
        }

        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            CompletionStage<Void> accepted = RaftCallback.ACCEPTED;
            try {
                accepted = next.process(envelope);
                return accepted;
            } finally {
                if (delaysReport(envelope) && !Stages.isDone(accepted)) {
                    AtomicInteger count = envelope.group() == Envelope.NO_GROUP ? waiting : heldByGroups;
                    count.incrementAndGet();
                    accepted.whenComplete((done, failure) -> decrement(count));
                }
                uncount(envelope);
            }
        }

        @Override
        public void dropped(Envelope envelope, DropReason reason) {
            next.dropped(envelope, reason);
            uncount(envelope);
        }
    }
}
