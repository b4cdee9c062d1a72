package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Where the members keep their Raft logs. They call {@code fsync} in both places. */
public enum LogLocation {
    /** Makes {@code fsync} free, so that the transport is as large a part of a write as it can be. */
    MEMORY(Path.of("/dev/shm")),
    /** In the checkout, because the temporary directory is often in memory. */
    DISK(Checkout.resolve("tests/bench/target"));

    private final Path directory;

    LogLocation(Path directory) {
        this.directory = directory;
    }

    Path directory() {
        return directory;
    }

    /** Names the file system too, so that a checkout in memory does not pass for a disk. */
    String title() throws IOException {
        return (this == MEMORY ? "Log in memory (" : "Log on disk (")
                + Files.getFileStore(directory).type() + ")";
    }

    /** The name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
