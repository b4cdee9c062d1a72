package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** The location of the Raft logs. Members call {@code fsync} in either case. */
public enum LogLocation {
    /** Makes {@code fsync} nearly free, which maximizes the transport's share of each write. */
    MEMORY(Path.of("/dev/shm")),
    /** Uses the checkout because the temporary directory is often a tmpfs. */
    DISK(Checkout.resolve("tests/bench/target"));

    private final Path directory;

    LogLocation(Path directory) {
        this.directory = directory;
    }

    Path directory() {
        return directory;
    }

    /** Returns the table title. It includes the file system type to reveal a checkout that is itself in memory. */
    String title() throws IOException {
        return (this == MEMORY ? "Log in memory (" : "Log on disk (")
                + Files.getFileStore(directory).type() + ")";
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
