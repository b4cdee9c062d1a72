package dev.rafthttp.internal.concurrent;

/**
 * Reports failed assertions. The transport survives what its events throw, and a {@code CompletableFuture} may swallow
 * it entirely, so an {@link AssertionError} alone could go unnoticed. Assertions therefore take this form:
 *
 * <pre>{@code
 * assert bytes >= 0 : Invariants.violation("negative charge: " + bytes);
 * }</pre>
 */
public final class Invariants {

    private Invariants() {}

    /** Passes the violation to the uncaught exception handler, and returns the message for the {@code assert}. */
    public static String violation(String description) {
        String message = "invariant violated: " + description;
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, new AssertionError(message));
        return message;
    }
}
