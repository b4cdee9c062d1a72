package dev.rafthttp.admin.state;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a directory is already locked by another {@link DirectoryLock}. */
public final class DirectoryInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    public DirectoryInUseException(Path directory, String holder) {
        super(directory + " is in use by " + holder);
    }
}
