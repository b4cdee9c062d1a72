package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.state.Directories;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Storage options shared by the sidecar and the relay. */
@Section("Storage")
public class StorageOptions {
    @Option(
            names = Directories.SNAPSHOT_DIR,
            paramLabel = "DIR",
            description = "Directory for snapshot data in transit. Default: ./ID.rafthttp/snapshots for a sidecar,"
                    + " the snapshots subdirectory of --state-dir for a relay.")
    private @Nullable Path snapshotDir;

    @Option(
            names = "--max-snapshot-dir-bytes",
            paramLabel = "SIZE",
            converter = Converters.Size.class,
            description = "Quota for --snapshot-dir."
                    + " Default: all free space except a reserve (5% of the disk, capped at 1 GiB).")
    private @Nullable Long quota;

    /** Returns the snapshot directory, or the given default. */
    public final Path snapshotDir(Path fallback) {
        return Objects.requireNonNullElse(snapshotDir, fallback);
    }

    /** Returns the directory's quota in bytes, or {@link Storage#NO_QUOTA}. */
    public final long quota() {
        return Objects.requireNonNullElse(quota, Storage.NO_QUOTA);
    }
}
