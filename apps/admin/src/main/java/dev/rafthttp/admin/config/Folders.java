package dev.rafthttp.admin.config;

import dev.rafthttp.FolderInUseException;
import dev.rafthttp.internal.store.FolderLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The folders that a command writes to. It locks them for as long as it runs. Used by one thread. */
public final class Folders implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Folders.class);

    /** The option that names the folder for changes made through the API. Errors quote it. */
    public static final String STATE_DIR = "--state-dir";

    /** The option that names the folder for received snapshots. Errors quote it. */
    public static final String SNAPSHOT_DIR = "--snapshot-dir";

    private final String holder;
    private final List<FolderLock> locks = new ArrayList<>();

    /** @param holder the name of this command, which other processes are told if they want one of its folders */
    public Folders(String holder) {
        this.holder = holder;
    }

    /**
     * The folder that a command uses for a member or a cluster if no option names another: {@code ./ID.rafthttp/NAME}.
     */
    public static Path usual(Object id, String name) {
        return Path.of(".", id + ".rafthttp", name);
    }

    /**
     * Locks a folder, and creates it if it does not exist. Several options may name the same folder.
     *
     * @param option the option that names it
     * @return the folder, absolute and without symbolic links
     * @throws CannotRunException if another process has locked it, or it cannot be created or written
     */
    public Path take(String option, Path folder) {
        try {
            for (FolderLock lock : locks) {
                if (Files.isDirectory(folder) && lock.folder().equals(folder.toRealPath())) {
                    return lock.folder();
                }
            }
            FolderLock lock = FolderLock.take(folder, holder);
            locks.add(lock);
            return lock.folder();
        } catch (FolderInUseException e) {
            throw new CannotRunException(
                    option + " \"" + folder + "\": expected a folder that no other process uses, but " + e.getMessage(),
                    e);
        } catch (IOException e) {
            throw new CannotRunException(
                    option + " \"" + folder + "\": expected a folder that can be made and written, but " + e, e);
        }
    }

    @Override
    public void close() {
        for (FolderLock lock : locks) {
            try {
                lock.close();
            } catch (IOException e) {
                LOG.warn("the lock of {} was not released cleanly", lock.folder(), e);
            }
        }
    }
}
