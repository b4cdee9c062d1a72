package dev.rafthttp.system.microraft;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Mixes the baseline with this build. See {@code RollingUpgradeIT} for the {@code upgrade.baseline} property. */
@Tag("upgrade")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ServiceUpgradeIT {
    /** Enough for a snapshot with MicroRaft's defaults, so that a member that was down needs one. */
    private static final int WRITES = 56_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldReplicateAndInstallSnapshotsWithEitherVersionAsLeader() throws IOException {
        String baseline = Objects.requireNonNull(System.getProperty("upgrade.baseline"), "run .ci/run full upgrade")
                + "/examples/microraft/target/lib/*:";
        try (ServiceProcesses service = new ServiceProcesses(directory, 0)) {
            ServiceProcesses.IDS.forEach(id -> service.start(id, baseline));
            service.lead(1);
            service.execute(1, "write 100 5000");
            service.awaitWrites(1000);

            // The old leader brings a new follower up to date.
            service.kill(3);
            service.awaitWrites(WRITES);
            service.execute(1, "pause");
            service.start(3);
            service.assertConverges();

            // The new leader does the same for an old follower.
            service.lead(3);
            service.execute(3, "write 100 5000");
            service.kill(2);
            service.awaitWrites(WRITES);
            service.start(2, baseline);
            service.awaitCaughtUp();

            // The old followers replace the new leader.
            service.kill(3);
            service.executeAtAll("write 100 5000");
            service.awaitWrites(1000);
            service.start(3);
            service.assertConverges();
        }
    }
}
