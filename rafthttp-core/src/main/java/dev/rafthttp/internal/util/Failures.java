package dev.rafthttp.internal.util;

import java.net.SocketException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Finds the cause of a failure, and describes it in a few words. */
public final class Failures {
    private Failures() {}

    /** The cause of a stage's failure, without the exceptions that stages and futures wrap around it. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapped = failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapped && cause != null ? cause(cause) : failure;
    }

    /**
     * Describes a failure in a few words. Only exceptions of the network and of TLS are quoted, because their messages
     * are written for people. Jetty's messages describe its inner state at length, and differ each time.
     */
    public static String brief(@Nullable Throwable failure) {
        if (failure == null) {
            return "it ended";
        }
        String name = failure.getClass().getSimpleName();
        boolean isForPeople = failure instanceof SocketException || failure instanceof SSLException;
        return isForPeople ? name + ": " + LogText.oneLine(String.valueOf(failure.getMessage())) : name;
    }
}
