package dev.rafthttp.admin.state;

import dev.rafthttp.admin.config.CannotRunException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directories that a command writes to. It locks them for as long as it runs. Used by one thread. */
public final class Folders implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Folders.class);

    /** The option that names the directory for changes made through the API. Errors quote it. */
    public static final String STATE_DIR = "--state-dir";

    /** The option that names the directory for received snapshots. Errors quote it. */
    public static final String SNAPSHOT_DIR = "--snapshot-dir";

    private final String holder;
    private final List<DirectoryLock> locks = new ArrayList<>();

    /** @param holder the name of this command, which other processes are told if they want one of its directories */
    public Folders(String holder) {
        this.holder = holder;
    }

    /**
     * The directory that a command uses for a member or a cluster if no option names another: {@code ./ID.rafthttp/NAME}.
     */
    public static Path usual(Object id, String name) {
        return Path.of(".", id + ".rafthttp", name);
    }

    /**
     * Locks a directory, and creates it if it does not exist. Several options may name the same directory.
     *
     * @param option the option that names it
     * @return the directory, absolute and without symbolic links
     * @throws CannotRunException if another process has locked it, or it cannot be created or written
     */
    public Path take(String option, Path folder) {
        try {
            for (DirectoryLock lock : locks) {
                if (Files.isDirectory(folder) && lock.folder().equals(folder.toRealPath())) {
                    return lock.folder();
                }
            }
            DirectoryLock lock = DirectoryLock.take(folder, holder);
            locks.add(lock);
            return lock.folder();
        } catch (DirectoryInUseException e) {
            throw new CannotRunException(
                    option + " \"" + folder + "\": expected a directory that no other process uses, but "
                            + e.getMessage(),
                    e);
        } catch (IOException e) {
            throw new CannotRunException(
                    option + " \"" + folder + "\": expected a directory that can be made and written, but " + e, e);
        }
    }

    @Override
    public void close() {
        for (DirectoryLock lock : locks) {
            try {
                lock.close();
            } catch (IOException e) {
                LOG.warn("the lock of {} was not released cleanly", lock.folder(), e);
            }
        }
    }
}
