package dev.rafthttp.internal.concurrent;

/**
 * Reports {@link VirtualMachineError}s, which may leave Raft or a queue in an unknown state. Recovery is left to the
 * application's uncaught exception handler. The handlers of the bundled executables exit the process.
 */
public final class FatalErrors {
    private FatalErrors() {}

    /**
     * Returns whether a failure is a fatal JVM error. A stack overflow is not fatal, because it affects only the
     * current call.
     */
    public static boolean isFatal(Throwable failure) {
        return failure instanceof VirtualMachineError && !(failure instanceof StackOverflowError);
    }

    /**
     * Passes a fatal error to the uncaught exception handler. Rethrowing is not enough, because the thread usually
     * belongs to Jetty, which would only log the error.
     */
    public static void report(Throwable failure) {
        if (isFatal(failure)) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        }
    }
}
