package dev.rafthttp.internal.runtime;

import dev.rafthttp.internal.concurrent.Interrupts;

/** Identifies the threads that run a transport's tasks. Closing the transport waits for these threads. Thread-safe. */
final class OwnThreads {
    @SuppressWarnings(
            "ThreadLocalUsage") // This field is not static, because one transport's callback may close a different
    // transport.
    private final ThreadLocal<Boolean> marked = ThreadLocal.withInitial(() -> false);

    /** Wraps a task so that its thread is marked as belonging to this transport while the task runs. */
    Runnable mark(Runnable task) {
        return () -> {
            boolean before = marked.get();
            marked.set(true);
            try {
                Interrupts.runAsOwner(task);
            } finally {
                marked.set(before);
            }
        };
    }

    boolean includesCurrent() {
        return marked.get();
    }
}
