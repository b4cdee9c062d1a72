package dev.rafthttp.support;

import dev.rafthttp.internal.util.Failures;

/** Describes failures as the transport does in its own logs and errors. Thread-safe. */
public final class Errors {
    private Errors() {}

    /**
     * Says on one line what happened: the first readable message among the failure and its causes. Many exceptions of
     * the JDK and of Jetty have no message, only a path, or a dump of a connection; those are put into words. The
     * result is never a class name alone.
     */
    public static String describe(Throwable failure) {
        return Failures.brief(failure);
    }
}
