package dev.rafthttp.internal.node;

import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Detects application code that blocks a transport thread, and logs where it does. Each thread counts its calls, and a
 * timer samples the counters, so a call reads no clock. Thread-safe.
 */
final class BlockingWatch {
    /** A call that this many further checks have seen has lasted at least a second. Heartbeats are late by then. */
    private static final int BLOCKED_CHECKS = 2;

    private final RateLimitedLogger log;
    private final Set<Calls> threads = ConcurrentHashMap.newKeySet();
    private final ThreadLocal<Calls> current = ThreadLocal.withInitial(this::addCurrentThread);

    /** A call in progress, which the thread that began it must end. */
    interface Call {
        Call UNWATCHED = () -> {};

        void end();
    }

    /** The calls of one thread. */
    private static final class Calls implements Call {
        final Thread thread = Thread.currentThread();

        /** Incremented when a call begins and when it ends, so it is odd during a call. */
        final AtomicLong phase = new AtomicLong();

        /** Owned by the thread. A callback that calls the transport can cause a nested call. */
        int depth;

        /** Whether the call is the executor's {@code execute}. Published by {@link #phase}. */
        boolean isInExecute;

        // Owned by the timer.
        long checkedPhase;
        int checks;

        Calls begin(boolean isExecute) {
            if (depth++ == 0) {
                isInExecute = isExecute;
                phase.setRelease(phase.getPlain() + 1);
            }
            return this;
        }

        @Override
        public void end() {
            if (--depth == 0) {
                phase.setRelease(phase.getPlain() + 1);
            }
        }
    }

    BlockingWatch(LongSupplier clock) {
        log = new RateLimitedLogger(BlockingWatch.class, clock);
    }

    private Calls addCurrentThread() {
        Calls calls = new Calls();
        threads.add(calls);
        return calls;
    }

    /** Begins to watch a call of the application's callback on the current thread. Does not allocate. */
    Call begin() {
        return current.get().begin(false);
    }

    /** Returns a decorator that watches {@code execute} on selector threads. A pool thread may wait there. */
    Executor ofExecute(Executor executor) {
        return task -> {
            Call call = IoThread.isCurrent() ? current.get().begin(true) : Call.UNWATCHED;
            try {
                executor.execute(task);
            } finally {
                call.end();
            }
        };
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
                        "{} has blocked transport thread {} for more than a second, which delays all peers; {}",
                        calls.isInExecute ? "the callback executor's execute method" : "a RaftCallback method",
                        calls.thread.getName(),
                        calls.isInExecute
                                ? "let it reject tasks when it is full, which the transport retries"
                                : "pass an executor to the builder's callbackExecutor, and never block in isIdRemoved",
                        location);
            }
        }
    }
}
