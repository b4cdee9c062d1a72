package dev.rafthttp.internal.memory;

import dev.rafthttp.internal.log.LogText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if the heap does not fit the memory limit of the process's cgroup. The memory budget derives from the heap, so
 * the kernel would kill the process before the budget applied. The limit is read from the kernel, because the JVM's own
 * detection can be the cause. Thread-safe.
 */
public final class CgroupLimit {
    private static final Logger LOG = LoggerFactory.getLogger(CgroupLimit.class);

    private static final AtomicBoolean CHECKED = new AtomicBoolean();

    private CgroupLimit() {}

    /** Checks this JVM's heap, once per process. Reads a few kernel files. */
    public static void checkHeap() {
        if (!CHECKED.getAndSet(true)) {
            checkHeap(MemoryBudget.HEAP_BYTES, Path.of("/"));
        }
    }

    /** Checks this JVM's heap, even if it has been checked before. */
    public static void recheckHeap() {
        CHECKED.set(false);
        checkHeap();
    }

    /** @param root the directory that contains {@code proc} and {@code sys} */
    static void checkHeap(long heapBytes, Path root) {
        long limit;
        try {
            limit = read(root);
        } catch (IOException | NumberFormatException | InvalidPathException e) {
            LOG.debug("cannot read the cgroup's memory limit: {}", e.toString());
            return;
        }
        // The margin catches -Xmx equal to the limit, for which the JVM reports a heap of up to a ninth less.
        if (heapBytes > limit - limit / 8) {
            LOG.warn(
                    "the heap of {} does not fit the cgroup's memory limit of {}, so the kernel may kill this process;"
                            + " set -Xmx{}m, or raise the limit",
                    LogText.size(heapBytes),
                    LogText.size(limit),
                    limit / 2 >> 20);
        }
    }

    /** Returns the lowest limit of the cgroup and its ancestors in bytes, or {@link Long#MAX_VALUE}. */
    private static long read(Path root) throws IOException {
        long limit = Long.MAX_VALUE;
        for (String line : Files.readAllLines(root.resolve("proc/self/cgroup"))) {
            // The format is ID:CONTROLLERS:PATH, without controllers for cgroup v2.
            String[] fields = line.split(":", 3);
            if (fields[1].isEmpty()) {
                limit = Math.min(limit, lowest(root.resolve("sys/fs/cgroup"), fields[2], "memory.max"));
            } else if (List.of(fields[1].split(",", -1)).contains("memory")) {
                limit = Math.min(
                        limit, lowest(root.resolve("sys/fs/cgroup/memory"), fields[2], "memory.limit_in_bytes"));
            }
        }
        return limit;
    }

    private static long lowest(Path mount, String cgroup, String fileName) throws IOException {
        long limit = Long.MAX_VALUE;
        for (Path directory = Path.of(mount + cgroup);
                directory != null && directory.startsWith(mount);
                directory = directory.getParent()) {
            // A container may have its own cgroup mounted as the root, so missing directories are skipped.
            Path file = directory.resolve(fileName);
            String value = Files.isReadable(file) ? String.join("", Files.readAllLines(file)) : "max";
            if (!value.equals("max")) {
                limit = Math.min(limit, Long.parseLong(value));
            }
        }
        return limit;
    }
}
