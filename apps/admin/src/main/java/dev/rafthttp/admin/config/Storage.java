package dev.rafthttp.admin.config;

import java.nio.file.Path;

/**
 * Where a sidecar or relay writes.
 *
 * @param stateDir for changes made through the API
 * @param snapshotDir for received snapshot data
 * @param snapshotQuota the most bytes in that directory
 */
public record Storage(Path stateDir, Path snapshotDir, long snapshotQuota) {
    /** Leaves only the snapshot store's own reserve of free disk space. */
    public static final long NO_QUOTA = Long.MAX_VALUE;

    /** Keeps everything below one directory, without a quota. */
    public static Storage in(Path stateDir) {
        return new Storage(stateDir, stateDir.resolve("snapshots"), NO_QUOTA);
    }
}
