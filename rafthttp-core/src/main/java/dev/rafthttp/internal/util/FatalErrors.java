package dev.rafthttp.internal.util;

/**
 * Reports a {@link VirtualMachineError} after which the state of Raft or of a queue is unknown. The transport does not try
 * to recover from one: the application's uncaught exception handler decides, and the executables exit.
 */
public final class FatalErrors {
    private FatalErrors() {}

    /** Whether a failure is such an error. Any other, such as an assertion or a stack overflow, is a bug of one call. */
    public static boolean isFatal(Throwable failure) {
        return failure instanceof VirtualMachineError && !(failure instanceof StackOverflowError);
    }

    /**
     * Gives the uncaught exception handler what Raft or a queue threw, if it is an error of the JVM. The owner of the
     * thread, which is mostly Jetty, would only log the error and continue.
     */
    public static void report(Throwable failure) {
        if (isFatal(failure)) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        }
    }
}
