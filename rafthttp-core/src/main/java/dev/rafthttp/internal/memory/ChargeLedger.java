package dev.rafthttp.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.concurrent.Mailbox;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Checks that one transport releases all that it charges to a shared {@link MemoryBudget}. A leak would otherwise show
 * only much later, as messages that other transports drop. Does nothing unless assertions are enabled. Thread-safe.
 */
public final class ChargeLedger {

    public static final boolean IS_ENABLED = ChargeLedger.class.desiredAssertionStatus();

    /** How long the threads that a close has interrupted may take to release their charges. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    @GuardedBy("this") private long bytes;

    /** Raft's calls in progress and incomplete stages. */
    @GuardedBy("this") private int pending;

    ChargeLedger() {}

    /** Records a charge, or a release if {@code change} is negative. */
    void record(long change) {
        if (IS_ENABLED) {
            synchronized (this) {
                bytes += change;
                assert bytes >= 0 : Invariants.violation(-bytes + " more bytes were released than charged");
                notifyAll();
            }
        }
    }

    /** Records a stage from Raft. Its message may remain charged until it completes, even after the close. */
    public void awaits(CompletionStage<?> stage) {
        if (IS_ENABLED) {
            addPending(1);
            stage.whenComplete((result, failure) -> addPending(-1));
        }
    }

    /** Runs a call into Raft. Its message may remain charged until it returns, and the close does not wait for that. */
    public <T> T during(Callable<T> call) throws Exception {
        addPending(1);
        try {
            return call.call();
        } finally {
            addPending(-1);
        }
    }

    private synchronized void addPending(int change) {
        pending += change;
        notifyAll();
    }

    /**
     * Asserts that nothing remains charged. Call when the transport has closed. Does nothing if Raft has calls or
     * stages pending, or if a listener has closed the transport during a write, which cannot end before the listener
     * returns.
     */
    public void assertSettled() {
        assert Mailbox.isInAny() || awaitSettled()
                : Invariants.violation("a closed transport has not released " + bytes() + " bytes");
    }

    private synchronized long bytes() {
        return bytes;
    }

    private synchronized boolean awaitSettled() {
        long deadline = System.nanoTime() + SETTLE_NANOS;
        try {
            while (bytes != 0 && pending == 0 && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
        return bytes == 0 || pending > 0;
    }
}
