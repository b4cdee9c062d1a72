package dev.rafthttp.internal.callback;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.util.RateLimitedLogger;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Detects a callback that blocks a transport thread, and logs where it does. Each thread counts its calls, and a timer
 * samples the counters, so a call reads no clock. Thread-safe.
 */
final class BlockingWatch extends ForwardingCallback {
    /** A call that this many further checks have seen has lasted at least a second. Heartbeats are late by then. */
    private static final int BLOCKED_CHECKS = 2;

    private final RateLimitedLogger log;
    private final Set<Calls> threads = ConcurrentHashMap.newKeySet();
    private final ThreadLocal<Calls> current = ThreadLocal.withInitial(this::addCurrentThread);

    /** The calls of one thread. */
    private static final class Calls {
        final Thread thread = Thread.currentThread();

        /** Incremented when a call begins and when it ends, so it is odd during a call. */
        final AtomicLong phase = new AtomicLong();

        /** Owned by the thread. A callback that calls the transport can cause a nested call. */
        int depth;

        // Owned by the timer.
        long checkedPhase;
        int checks;

        Calls begin() {
            if (depth++ == 0) {
                phase.setRelease(phase.getPlain() + 1);
            }
            return this;
        }

        void end() {
            if (--depth == 0) {
                phase.setRelease(phase.getPlain() + 1);
            }
        }
    }

    BlockingWatch(RaftCallback next, LongSupplier clock) {
        super(next);
        log = new RateLimitedLogger(BlockingWatch.class, clock);
    }

    private Calls addCurrentThread() {
        Calls calls = new Calls();
        threads.add(calls);
        return calls;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        Calls calls = current.get().begin();
        try {
            return next.process(envelope);
        } finally {
            calls.end();
        }
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        Calls calls = current.get().begin();
        try {
            return next.processSnapshot(snapshot);
        } finally {
            calls.end();
        }
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        Calls calls = current.get().begin();
        try {
            return next.isIdRemoved(id);
        } finally {
            calls.end();
        }
    }

    /** Runs a report on the current thread. */
    void report(Runnable report) {
        Calls calls = current.get().begin();
        try {
            report.run();
        } finally {
            calls.end();
        }
    }

    /** Warns once for each call that has become overdue. Called by the timer. */
    void check() {
        threads.removeIf(calls -> !calls.thread.isAlive());
        for (Calls calls : threads) {
            long phase = calls.phase.get();
            calls.checks = phase % 2 == 1 && phase == calls.checkedPhase ? calls.checks + 1 : 0;
            calls.checkedPhase = phase;
            if (calls.checks == BLOCKED_CHECKS) {
                Throwable location = new Throwable("stack of the blocked thread");
                location.setStackTrace(calls.thread.getStackTrace());
                log.warn(
                        "a RaftCallback method has blocked transport thread {} for more than a second, which delays"
                                + " all peers; pass an executor to the builder's callbackExecutor, and never block in"
                                + " isIdRemoved",
                        calls.thread.getName(),
                        location);
            }
        }
    }
}
