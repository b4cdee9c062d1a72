package dev.rafthttp.internal.jetty;

/** Recognizes the threads that work for one transport, and for which closing it therefore waits. Any thread. */
final class OwnThreads {
    @SuppressWarnings("ThreadLocalUsage") // Per transport: one transport's callback may close another.
    private final ThreadLocal<Boolean> marked = ThreadLocal.withInitial(() -> false);

    /** A task that counts as the transport's own while it runs. */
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
