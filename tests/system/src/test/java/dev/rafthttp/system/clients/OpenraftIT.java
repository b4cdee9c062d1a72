package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests examples/openraft. */
@Tag("rust")
class OpenraftIT extends RaftStoreChecks {
    @Override
    Path build(Path programs) throws Exception {
        return ExampleStore.OPENRAFT.build(programs);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldPassUnitTests(@TempDir Path target) {
        assertThat(Toolchains.cargo("examples/openraft", target, "test").check())
                .contains("test snapshot::tests::");
    }

    @Override
    boolean merges() {
        return false;
    }

    /** A removed node keeps running, because it may return under the same ID. */
    @Override
    void awaitRemoval(RaftMember removed, RaftMember remaining) {
        await("removal of " + removed)
                .atMost(RaftMember.TIMEOUT)
                .until(() -> remaining.status().get("members").getAsInt() == 3);
    }

    /** In a debug build, an assertion in the leader's Raft panics when a follower has lost its log. */
    @Test
    void shouldExitWithFailureWhenRaftHasStopped() throws Exception {
        RaftMember leader = loseFollowerLog().leader();

        assertThat(leader.awaitNodeExit()).isEqualTo(1);
        assertThat(nodeLog(leader)).contains("Raft has stopped");
    }

    /** Not a test here: the adapter never marks a member as removed. */
    @Override
    void shouldExitWhenSidecarReportsRemoval() {}
}
