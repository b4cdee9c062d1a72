package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.state.Directories;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Storage options shared by the sidecar and the relay. */
@Section("Storage")
public class StorageOptions {
    @Option(
            names = Directories.STATE_DIR,
            paramLabel = "DIR",
            description = "Directory in which changes made through the API are persisted."
                    + " Default: ./ID.rafthttp/state for a sidecar,"
                    + " ./ID.rafthttp/relay for a relay.")
    private @Nullable Path stateDir;

    @Option(
            names = Directories.SNAPSHOT_DIR,
            paramLabel = "DIR",
            description = "Directory for received snapshot data. Default: ./ID.rafthttp/snapshots for a sidecar,"
                    + " the snapshots subdirectory of --state-dir for a relay.")
    private @Nullable Path snapshotDir;

    @Option(
            names = "--max-snapshot-dir-bytes",
            paramLabel = "SIZE",
            converter = Converters.Size.class,
            description = "Quota for --snapshot-dir. If set to 0, a relay forwards snapshots without storing them."
                    + " Default: all free space except a reserve (5% of the disk, capped at 1 GiB).")
    private @Nullable Long quota;

    /** Returns the storage settings, using the given defaults for unset options. */
    public final Storage storage(Path defaultStateDir, UnaryOperator<Path> snapshotDirForStateDir) {
        Path state = Objects.requireNonNullElse(stateDir, defaultStateDir);
        return new Storage(
                state,
                Objects.requireNonNullElse(snapshotDir, snapshotDirForStateDir.apply(state)),
                Objects.requireNonNullElse(quota, Storage.NO_QUOTA));
    }
}
