package dev.rafthttp.kvstore.command;

import org.jspecify.annotations.Nullable;

/** Terminates a command with a one-line message instead of a stack trace. */
public final class FatalException extends RuntimeException {
    private final int exitStatus;

    /** Creates an exception with exit status 1. */
    public FatalException(String message) {
        this(message, null);
    }

    /** Creates an exception with exit status 1. */
    public FatalException(String message, @Nullable Throwable cause) {
        this(message, cause, 1);
    }

    public FatalException(String message, @Nullable Throwable cause, int exitStatus) {
        super(message, cause);
        this.exitStatus = exitStatus;
    }

    public int exitStatus() {
        return exitStatus;
    }
}
