package dev.rafthttp.internal.util;

/**
 * Passes on an {@link Error} after which nobody knows the state of Raft or of a queue. The rules for an
 * {@code OutOfMemoryError}:
 *
 * <ul>
 *   <li>While the bytes of one stream or request are collected, decoded or handled, the error ends only that stream or
 *       request. The collected bytes are released. The stream is closed, or the request gets status 503 or its
 *       connection closed. A line is logged.
 *   <li>While Raft or a queue takes a message, and everywhere else, nobody knows what was half done. The stream or request ends as well. The
 *       error then goes to the thread's uncaught exception handler, where the user decides. The executables end their
 *       process.
 * </ul>
 *
 * <p>A {@code StackOverflowError} or an {@code AssertionError} that Raft throws only ends the stream or request.
 */
public final class FatalErrors {
    private FatalErrors() {}

    /**
     * Gives the uncaught exception handler what Raft or a queue threw, if it is an error of the JVM. The owner of the
     * thread, which is mostly Jetty, would only log the error and continue.
     */
    public static void report(Throwable failure) {
        if (failure instanceof VirtualMachineError && !(failure instanceof StackOverflowError)) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        }
    }
}
