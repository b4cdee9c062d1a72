package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Where the Raft logs are stored. Members call {@code fsync} regardless of the location. */
public enum LogLocation {
    /** Stores the logs in memory. This makes {@code fsync} nearly free and emphasizes the cost of the transport. */
    MEMORY(Path.of("/dev/shm")),
    /** Stores the logs on disk. Uses the build directory because the temporary directory is often a tmpfs. */
    DISK(Checkout.resolve("tests/bench/target"));

    private final Path directory;

    LogLocation(Path directory) {
        this.directory = directory;
    }

    public Path directory() {
        return directory;
    }

    /**
     * Returns the table title. It includes the file system type, so that readers can tell whether the logs were really
     * stored on a disk.
     */
    public String title() throws IOException {
        return (this == MEMORY ? "Log in memory (" : "Log on disk (")
                + Files.getFileStore(directory).type() + ")";
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
