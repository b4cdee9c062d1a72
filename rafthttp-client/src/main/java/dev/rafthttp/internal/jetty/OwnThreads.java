package dev.rafthttp.internal.jetty;

/** Identifies the threads that run a transport's tasks. Closing the transport waits for these threads. Thread-safe. */
final class OwnThreads {
    @SuppressWarnings("ThreadLocalUsage") // Not static, because a callback of one transport may close another.
    private final ThreadLocal<Boolean> marked = ThreadLocal.withInitial(() -> false);

    /** Wraps a task so that its thread is marked while the task runs. */
    Runnable mark(Runnable task) {
        return () -> {
            boolean before = marked.get();
            marked.set(true);
            try {
                task.run();
            } finally {
                marked.set(before);
            }
        };
    }

    boolean includesCurrent() {
        return marked.get();
    }
}
