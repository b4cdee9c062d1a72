package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests examples/python-raft, and the nemesis on it and on a second Raft. */
@Tag("nodes")
class PythonRaftIT extends RaftStoreChecks {
    @Override
    Path build(Path programs) throws IOException {
        return ExampleStore.PYTHON_RAFT.build(programs);
    }

    @Override
    boolean merges() {
        return false;
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldFindPlantedBugsAndAccuseNoCorrectRaft(@TempDir Path directory) throws IOException {
        String table = VirtualEnvironment.create(directory.resolve("venv"))
                .python(
                        Checkout.resolve("tests/planted-bugs/measure.py"),
                        "--seeds=3",
                        "--rounds=1",
                        "--require=1",
                        "python/figure-8",
                        "python/lost-vote",
                        "python/early-apply",
                        "paper/figure-8-burst",
                        "paper/leader-no-store",
                        "paper/late-acknowledgement",
                        "paper/combined")
                .env("RAFTHTTP", Jvm.launcher(directory, List.of()))
                .timeout(Duration.ofMinutes(15))
                .check();

        assertThat(table).contains("commit-quorum", "single-vote", "durable-log", "state-machine-safety");
    }

    @Test
    void shouldExitWhenLogWasLost() throws Exception {
        RaftMember follower = loseFollowerLog().follower();

        assertThat(follower.awaitNodeExit()).isEqualTo(3);
        assertThat(nodeLog(follower)).contains("the log was lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"test_node.py", "test_storage.py"})
    void shouldPassUnitTests(String file, @TempDir Path directory) {
        VirtualEnvironment.create(directory.resolve("venv"))
                .python("-B", Checkout.resolve("tests/system/src/test/python-raft/" + file))
                .env("PYTHONPATH", Checkout.resolve("examples/python-raft"))
                .check();
    }
}
