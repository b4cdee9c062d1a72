package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.util.Set;
import java.util.concurrent.CompletionStage;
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

    /** The calls of one thread. */
    private static final class Calls {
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

        void end() {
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

    /** Returns a decorator for a callback whose methods all run on the transport's threads. */
    RaftCallback ofAllMethods(RaftCallback callback) {
        return new AllMethods(callback);
    }

    /** Returns a decorator for a callback whose other methods run on the application's executor. */
    RaftCallback ofIsIdRemoved(RaftCallback callback) {
        return new IsIdRemoved(callback);
    }

    /** Returns a decorator that watches {@code execute} on selector threads. A pool thread may wait there. */
    Executor ofExecute(Executor executor) {
        return task -> {
            if (IoThread.isCurrent()) {
                watch(true, () -> executor.execute(task));
            } else {
                executor.execute(task);
            }
        };
    }

    private void watch(boolean isExecute, Runnable call) {
        Calls calls = current.get().begin(isExecute);
        try {
            call.run();
        } finally {
            calls.end();
        }
    }

    private class IsIdRemoved extends ForwardingCallback {
        IsIdRemoved(RaftCallback next) {
            super(next);
        }

        @Override
        public boolean isIdRemoved(MemberId id) {
            Calls calls = current.get().begin(false);
            try {
                return next.isIdRemoved(id);
            } finally {
                calls.end();
            }
        }
    }

    private final class AllMethods extends IsIdRemoved {
        AllMethods(RaftCallback next) {
            super(next);
        }

        @Override
        public CompletionStage<Void> process(Envelope envelope) throws Exception {
            Calls calls = current.get().begin(false);
            try {
                return next.process(envelope);
            } finally {
                calls.end();
            }
        }

        @Override
        public CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
            Calls calls = current.get().begin(false);
            try {
                return next.processSnapshot(snapshot);
            } finally {
                calls.end();
            }
        }

        @Override
        public void reportUnreachable(MemberId id) {
            watch(false, () -> next.reportUnreachable(id));
        }

        @Override
        public void reportDropped(MemberId peer, long group, DropReason reason) {
            watch(false, () -> next.reportDropped(peer, group, reason));
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            watch(false, () -> next.reportSnapshot(snapshot, status));
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            watch(false, () -> next.reportRemoved(cause));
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
