package dev.rafthttp.admin.config;

/** Thrown when a command fails for a reason that the user can fix. The command prints the message. */
public class CannotRunException extends RuntimeException {
    public CannotRunException(String message) {
        super(message);
    }

    public CannotRunException(String message, Throwable cause) {
        super(message, cause);
    }
}
