package dev.rafthttp.system.clients;

import static java.util.concurrent.TimeUnit.MINUTES;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the nemesis with restarts against MicroRaft processes that store their logs on disk. */
@Tag("nodes")
@Timeout(value = 15, unit = MINUTES)
class MicroRaftRestartsIT {
    private final List<RaftMember> members = new ArrayList<>();

    @AfterEach
    void stopMembers() {
        members.forEach(RaftMember::close);
    }

    @Test
    void shouldCauseNoAlarmUnderNemesis(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        StoreCluster.runNemesis(ExampleStore.MICRORAFT.build(directory), directory, members);
    }
}
