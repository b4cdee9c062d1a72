package dev.rafthttp.internal.log;

import dev.rafthttp.RaftTransportException;
import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Unwraps exceptions and formats them for logs and error messages. */
public final class Failures {
    /** Matches Jetty messages that are object dumps, such as {@code HttpConnectionOverHTTP@5d2a1f3::…}. */
    private static final Pattern OBJECT_DUMP = Pattern.compile("\\w@\\p{XDigit}{4,8}(?![\\w.-])");

    /** Matches the elapsed time in Jetty's "Idle timeout expired: 4001/4000 ms". */
    private static final Pattern ELAPSED = Pattern.compile("\\d{1,19}/(?=\\d+ ms)");

    private Failures() {}

    /** Unwraps {@link CompletionException} and {@link ExecutionException}. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapped = failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapped && cause != null ? cause(cause) : failure;
    }

    /** Returns {@code failure} if it is a {@link RaftTransportException}, and otherwise its replacement. */
    public static RaftTransportException asTransportError(
            @Nullable Throwable failure, Supplier<RaftTransportException> replacement) {
        return failure instanceof RaftTransportException error ? error : replacement.get();
    }

    /**
     * Describes a failure in one line. Repeated failures produce the same text, and the text is never just a class
     * name.
     */
    public static String brief(@Nullable Throwable failure) {
        if (failure == null) {
            return "no cause reported";
        }
        String fallback = null;
        for (Throwable each = failure; each != null; each = each.getCause()) {
            if (each instanceof FileSystemException file) {
                return LogText.oneLine(file.getMessage() + (file.getReason() == null ? ": " + reason(file) : ""));
            }
            if (hasReadableMessage(each)) {
                String message = LogText.oneLine(String.valueOf(each.getMessage()));
                return each instanceof RaftTransportException
                        ? message
                        : each.getClass().getSimpleName() + ": "
                                + ELAPSED.matcher(message).replaceAll("");
            }
            if (each instanceof EOFException || each instanceof ClosedChannelException) {
                fallback = "the connection was closed";
            } else if (each instanceof TimeoutException || each instanceof SocketTimeoutException) {
                fallback = "timed out";
            }
        }
        if (fallback != null) {
            return fallback;
        }
        StackTraceElement[] stack = failure.getStackTrace();
        return "unexpected " + failure.getClass().getSimpleName() + (stack.length == 0 ? "" : " at " + stack[0]);
    }

    /** Supplies a reason for exceptions whose message is only a path. */
    private static String reason(FileSystemException failure) {
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "file exists";
        }
        return failure instanceof AccessDeniedException
                ? "permission denied"
                : failure.getClass().getSimpleName();
    }

    private static boolean hasReadableMessage(Throwable failure) {
        String message = failure.getMessage();
        return message != null
                && !message.isBlank()
                && !message.equals(String.valueOf(failure.getCause()))
                && (failure instanceof RaftTransportException
                        || !OBJECT_DUMP.matcher(message).find());
    }
}
