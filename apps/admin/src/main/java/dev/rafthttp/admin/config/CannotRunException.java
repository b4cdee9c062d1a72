package dev.rafthttp.admin.config;

/** Thrown if a command cannot run, or go on, for a reason that its user can remove. The command prints the reason. */
public class CannotRunException extends RuntimeException {
    /** @param message names the value, and what is wrong with it */
    public CannotRunException(String message) {
        super(message);
    }

    /** @param message names the value, and what is wrong with it */
    public CannotRunException(String message, Throwable cause) {
        super(message, cause);
    }
}
