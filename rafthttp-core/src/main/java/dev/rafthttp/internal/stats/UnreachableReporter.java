package dev.rafthttp.internal.stats;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.Scheduler;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reports an unreachable peer to Raft: at the start of an outage, and whenever messages are dropped or in doubt.
 * Reports are delayed if necessary, so that they are at least a second apart. Thread-safe.
 */
final class UnreachableReporter {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Scheduler scheduler;
    private final MemberId peer;
    private final Runnable reported;
    private final RaftReports reports;
    private final AtomicBoolean inOutage = new AtomicBoolean();

    /** Whether a call to Raft is pending. Only the thread that sets this flag may access {@link #nextReportNanos}. */
    private final AtomicBoolean pending = new AtomicBoolean();

    private long nextReportNanos;
    private volatile boolean closed;

    UnreachableReporter(Scheduler scheduler, MemberId peer, Runnable reported, RaftReports reports) {
        this.scheduler = scheduler;
        this.reports = reports;
        this.peer = peer;
        this.reported = reported;
        this.nextReportNanos = scheduler.nanoTime();
    }

    /** Records a failed dial. No message is lost, so the failure is reported only if it starts an outage. */
    void dialFailed() {
        if (!inOutage.get()) {
            lost();
        }
    }

    /** Records a message that was dropped or is in doubt. */
    void lost() {
        inOutage.set(true);
        if (!pending.get() && pending.compareAndSet(false, true)) {
            long delay = nextReportNanos - scheduler.nanoTime();
            if (delay > 0) {
                scheduler.schedule(this::report, delay);
            } else {
                report();
            }
        }
    }

    /** Ends the outage. The next failure starts a new one. */
    void ended() {
        inOutage.set(false);
    }

    /** Suppresses further reports, because the peer has been removed. */
    void close() {
        closed = true;
    }

    private void report() {
        nextReportNanos = scheduler.nanoTime() + INTERVAL_NANOS;
        pending.set(false);
        if (!closed) {
            reported.run();
            reports.unreachable(peer);
        }
    }
}
