package dev.rafthttp.internal.util;

/**
 * Reports {@link VirtualMachineError}s, which leave Raft or a queue in an unknown state. Recovery is left to the
 * application's uncaught exception handler; the bundled executables exit.
 */
public final class FatalErrors {
    private FatalErrors() {}

    /** Returns whether a failure is fatal. Other errors, such as a stack overflow, affect only one call. */
    public static boolean isFatal(Throwable failure) {
        return failure instanceof VirtualMachineError && !(failure instanceof StackOverflowError);
    }

    /** Passes a fatal error to the uncaught exception handler. The thread's owner, usually Jetty, would only log it. */
    public static void report(Throwable failure) {
        if (isFatal(failure)) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        }
    }
}
