package dev.rafthttp.admin.config;

import java.nio.file.Path;

/**
 * The storage settings of a relay.
 *
 * @param stateDir the directory for changes made through the API
 * @param snapshotDir the directory for received snapshot data
 * @param snapshotQuota the size limit of {@code snapshotDir}, in bytes
 */
public record Storage(Path stateDir, Path snapshotDir, long snapshotQuota) {
    /** The quota value that means unlimited. The snapshot store still leaves some disk space free. */
    public static final long NO_QUOTA = Long.MAX_VALUE;

    /** Returns settings that store everything under one directory, without a quota. */
    public static Storage in(Path stateDir) {
        return new Storage(stateDir, stateDir.resolve("snapshots"), NO_QUOTA);
    }
}
