package dev.rafthttp.internal.stats;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.Scheduler;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tells Raft that a peer is unreachable. It does so at the beginning of an outage, and again when messages are dropped
 * or in doubt during the outage, but never more than once per second. A failed dial alone is not reported again. Any
 * thread.
 */
final class UnreachableReporter {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Scheduler scheduler;
    private final MemberId peer;
    private final Runnable reported;
    private final RaftReports reports;
    private final AtomicBoolean underWay = new AtomicBoolean();
    private final AtomicLong quietUntil;
    private volatile boolean closed;

    UnreachableReporter(Scheduler scheduler, MemberId peer, Runnable reported, RaftReports reports) {
        this.scheduler = scheduler;
        this.reports = reports;
        this.peer = peer;
        this.reported = reported;
        this.quietUntil = new AtomicLong(scheduler.nanoTime());
    }

    /** A dial failed. No message is lost by that, so it is reported only if it begins an outage. */
    void dialFailed() {
        if (begins()) {
            report(true);
        }
    }

    /** A message was dropped, or is in doubt after its stream or post failed. */
    void lost() {
        report(begins());
    }

    private boolean begins() {
        return !underWay.get() && underWay.compareAndSet(false, true);
    }

    private void report(boolean begins) {
        if (!reportUnlessQuiet() && begins) {
            // The last report was less than a second ago. This outage is reported when the second is over.
            scheduler.schedule(this::reportLate, quietUntil.get() - scheduler.nanoTime());
        }
    }

    /** The peer can be reached again. The next failure begins a new outage. */
    void ended() {
        underWay.set(false);
    }

    /** The peer has been removed. Raft is not told of its last outage any more. */
    void close() {
        closed = true;
    }

    private void reportLate() {
        if (!closed) {
            reportUnlessQuiet();
        }
    }

    private boolean reportUnlessQuiet() {
        long now = scheduler.nanoTime();
        long until = quietUntil.get();
        boolean isDue = now - until >= 0 && quietUntil.compareAndSet(until, now + INTERVAL_NANOS);
        if (isDue) {
            reported.run();
            reports.unreachable(peer);
        }
        return isDue;
    }
}
