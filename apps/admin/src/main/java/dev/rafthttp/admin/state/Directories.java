package dev.rafthttp.admin.state;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.internal.util.Failures;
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
 * The directories that a command writes to. It locks them for as long as it runs, and removes those
 * that it has created if it never gets to run. Used by one thread.
 */
public final class Directories implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Directories.class);

    /** The option that names the directory for changes made through the API. Errors quote it. */
    public static final String STATE_DIR = "--state-dir";

    /** The option that names the directory for received snapshots. Errors quote it. */
    public static final String SNAPSHOT_DIR = "--snapshot-dir";

    private final String holder;
    private final List<DirectoryLock> locks = new ArrayList<>();

    /** The directories that did not exist before, each ahead of its parent. Empty once the command has started. */
    private final Deque<Path> created = new ArrayDeque<>();

    /** @param holder the name of this command, which other processes are told if they want one of its directories */
    public Directories(String holder) {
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
            noteMissing(folder.toAbsolutePath());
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
                    option + " \"" + folder + "\": expected a directory that can be made and written, but "
                            + Failures.brief(e),
                    e);
        }
    }

    private void noteMissing(Path directory) {
        Path parent = directory.getParent();
        if (parent != null && Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
            noteMissing(parent);
            created.push(directory);
        }
    }

    /** Keeps the directories that were created. Call when the command has started. */
    public void keep() {
        created.clear();
    }

    @Override
    public void close() {
        // While they are still locked, so that no other process has begun to use them.
        created.forEach(this::removeIfUnused);
        created.clear();
        for (DirectoryLock lock : locks) {
            try {
                lock.close();
            } catch (IOException e) {
                LOG.warn("the lock of {} was not released cleanly", lock.folder(), e);
            }
        }
    }

    /** Never deletes content: another process may have put its own files below a new directory. */
    private void removeIfUnused(Path directory) {
        try {
            Path real = directory.toRealPath();
            try (Stream<Path> entries = Files.list(real)) {
                if (entries.anyMatch(entry -> !entry.endsWith(DirectoryLock.NAME))) {
                    return;
                }
            }
            if (locks.stream().anyMatch(lock -> lock.folder().equals(real))) {
                Files.delete(real.resolve(DirectoryLock.NAME));
            }
            Files.delete(real);
        } catch (IOException e) {
            // It could not be created in the first place, or another process uses it by now.
            LOG.debug("{} is not removed", directory, e);
        }
    }
}
