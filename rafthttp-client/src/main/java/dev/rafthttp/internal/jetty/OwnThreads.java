package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.internal.concurrent.Interrupts;

/** Identifies the threads that run a transport's tasks. Closing the transport waits for these threads. Thread-safe. */
final class OwnThreads {
    @SuppressWarnings(
            "ThreadLocalUsage") // This field is not static, because one transport's callback may close a different
    // transport.
    private final ThreadLocal<Boolean> marked = ThreadLocal.withInitial(() -> false);

    private final ContextLoader loader;

    OwnThreads(ContextLoader loader) {
        this.loader = loader;
    }

    /** Wraps a task so that its thread belongs to this transport, and has its context class loader, while it runs. */
    Runnable mark(Runnable task) {
        return loader.wrap(() -> {
            boolean before = marked.get();
            marked.set(true);
            try {
                Interrupts.runAsOwner(task);
            } finally {
                marked.set(before);
            }
        });
    }

    boolean includesCurrent() {
        return marked.get();
    }
}
