package dev.rafthttp.internal.concurrent;

import org.jspecify.annotations.Nullable;

/**
 * The context class loader with which the application's code runs on our threads. A new thread would otherwise inherit
 * the loader of whichever thread caused its start, or get Jetty's, and neither need see the application's classes.
 */
public record ContextLoader(@Nullable ClassLoader loader) {
    /** Returns the current thread's loader. */
    public static ContextLoader current() {
        return new ContextLoader(Thread.currentThread().getContextClassLoader());
    }

    /** Returns a task that runs with this loader, and then restores the previous one. */
    public Runnable wrap(Runnable task) {
        return () -> call(() -> {
            task.run();
            return task;
        });
    }

    /** Makes a call with this loader, and then restores the previous one. */
    public <T, E extends Exception> T call(Interrupts.Call<T, E> call) throws E {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return call.call();
        } finally {
            thread.setContextClassLoader(before);
        }
    }
}
