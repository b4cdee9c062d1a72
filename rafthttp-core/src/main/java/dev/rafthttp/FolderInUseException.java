package dev.rafthttp;

import dev.rafthttp.internal.store.FolderLock;
import java.io.IOException;
import java.nio.file.Path;

/** The folder has been locked by another user of {@link FolderLock}. */
public final class FolderInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    public FolderInUseException(Path folder, String holder) {
        super(folder + " is in use by " + holder);
    }
}
