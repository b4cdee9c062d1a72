package dev.rafthttp.internal.http;

import dev.rafthttp.internal.jetty.FallbackPool;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.util.thread.ExecutionStrategy;

/** Pauses the submitting thread to simulate preemption. */
final class PausingPool extends FallbackPool {
    final AtomicBoolean pausesNext = new AtomicBoolean();
    final CompletableFuture<Void> resumed = new CompletableFuture<>();

    PausingPool() {
        super("responders");
    }

    @Override
    public boolean tryExecute(Runnable task) {
        if (task instanceof ExecutionStrategy) {
            // Keep the selector on its thread, so that only the submitter of the error response is paused.
            return false;
        }
        boolean pauses = pausesNext.getAndSet(false);
        execute(task);
        if (pauses) {
            resumed.join();
        }
        return true;
    }
}
