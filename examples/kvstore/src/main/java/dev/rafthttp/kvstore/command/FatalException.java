package dev.rafthttp.kvstore.command;

import org.jspecify.annotations.Nullable;

/** Ends a command with a one-line message instead of a stack trace. */
public final class FatalException extends RuntimeException {
    private final int exitStatus;

    /** Exits with status 1. */
    public FatalException(String message) {
        this(message, null);
    }

    /** Exits with status 1. */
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
