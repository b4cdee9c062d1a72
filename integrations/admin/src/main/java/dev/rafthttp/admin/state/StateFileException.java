package dev.rafthttp.admin.state;

import dev.rafthttp.admin.config.CannotRunException;
import java.nio.file.Path;

/** Thrown when a state file cannot be read or written. */
public final class StateFileException extends CannotRunException {
    public StateFileException(Path file, String problem) {
        super(file + " " + problem);
    }

    public StateFileException(Path file, String problem, Throwable cause) {
        super(file + " " + problem, cause);
    }
}
