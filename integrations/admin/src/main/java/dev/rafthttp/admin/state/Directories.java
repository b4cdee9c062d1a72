package dev.rafthttp.admin.state;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks a command's working directories while the command runs. If startup fails, any directories that were newly
 * created are deleted. Not thread-safe.
 */
public final class Directories implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Directories.class);

    /** The command-line option for the state directory. */
    public static final String STATE_DIR = "--state-dir";

    /** The command-line option for the snapshot directory. */
    public static final String SNAPSHOT_DIR = "--snapshot-dir";

    private final String holder;
    private final boolean isDryRun;
    private final List<DirectoryLock> locks = new ArrayList<>();

    /** Newly created directories, children before parents. Cleared once the command has started. */
    private final Deque<Path> created = new ArrayDeque<>();

    /** @param holder the command name, reported to other processes that try to lock the same directory */
    public Directories(String holder) {
        this(holder, false);
    }

    private Directories(String holder, boolean isDryRun) {
        this.holder = holder;
        this.isDryRun = isDryRun;
    }

    /** Returns an instance that only checks the permissions, and neither locks nor changes anything. */
    public static Directories dryRun() {
        return new Directories("a dry run", true);
    }

    /** Returns the default directory for a member or cluster: {@code ./ID.rafthttp/NAME}. */
    public static Path defaultPath(Object id, String name) {
        return Path.of(".", id + ".rafthttp", name);
    }

    /**
     * Locks a directory, creating it if necessary. Several options may refer to the same directory.
     *
     * @param option the option name, for error messages
     * @return the real path of the directory
     * @throws CannotRunException if the directory is locked by another process, or cannot be created or written
     */
    public Path lock(String option, Path directory) {
        try {
            if (isDryRun) {
                DirectoryLock.checkPermissions(directory.toAbsolutePath());
                return directory;
            }
            for (DirectoryLock lock : locks) {
                if (Files.isDirectory(directory) && lock.directory().equals(directory.toRealPath())) {
                    return lock.directory();
                }
            }
            noteMissing(directory.toAbsolutePath());
            DirectoryLock lock = DirectoryLock.acquire(directory, holder);
            locks.add(lock);
            return lock.directory();
        } catch (DirectoryInUseException e) {
            throw new CannotRunException(
                    option + " \"" + directory + "\": cannot lock the directory: " + e.getMessage(), e);
        } catch (IOException e) {
            throw new CannotRunException(
                    option + " \"" + directory + "\": cannot create or write to the directory: " + Failures.brief(e),
                    e);
        }
    }

    /** {@linkplain #lock Locks} the snapshot directory, and opens its store. */
    public SnapshotReceiver openSnapshots(Path directory, long quota) {
        Path locked = lock(SNAPSHOT_DIR, directory);
        return isDryRun ? new NoSnapshots() : new FileSnapshotStore(locked, quota);
    }

    private void noteMissing(Path directory) {
        Path parent = directory.getParent();
        if (parent != null && Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
            noteMissing(parent);
            created.push(directory);
        }
    }

    /** Prevents {@link #close} from deleting the newly created directories. Call after a successful startup. */
    public void keep() {
        created.clear();
    }

    @Override
    public void close() {
        // Delete the directories while they are still locked, so that no other process can be using them.
        created.forEach(this::removeIfUnused);
        created.clear();
        for (DirectoryLock lock : locks) {
            try {
                lock.close();
            } catch (IOException e) {
                LOG.warn("failed to release the lock on {}", lock.directory(), e);
            }
        }
    }

    /** Deletes a directory if it contains nothing but the lock file. Any other files may belong to another process. */
    private void removeIfUnused(Path directory) {
        try {
            Path real = directory.toRealPath();
            try (Stream<Path> entries = Files.list(real)) {
                if (entries.anyMatch(entry -> !entry.endsWith(DirectoryLock.NAME))) {
                    return;
                }
            }
            if (locks.stream().anyMatch(lock -> lock.directory().equals(real))) {
                Files.delete(real.resolve(DirectoryLock.NAME));
            }
            Files.delete(real);
        } catch (IOException e) {
            // The directory was never created, or another process now uses it.
            LOG.debug("failed to delete directory {}", directory, e);
        }
    }
}
