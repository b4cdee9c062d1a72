package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of clients/go/etcdraft36, in which go.etcd.io/raft 3.6 replicates through two real sidecars. */
@Tag("nodes")
class EtcdRaft36IT {
    private static final String MODULE = "clients/go/etcdraft36";

    /** Starts new sidecars for each test so that messages from the previous test cannot leak in. */
    @ParameterizedTest
    @ValueSource(strings = {"TestRaftReplicatesWithoutGroups", "TestRaftRecoversDroppedMessagesAfterGroupStall"})
    void shouldPassGoIntegrationTest(String test, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws IOException {
        URI api1 = URI.create("unix:" + directory.resolve("1.sock"));
        URI api2 = URI.create("unix:" + directory.resolve("2.sock"));
        try (RaftMember one = new RaftMember("1", directory, api1);
                RaftMember two = new RaftMember("2", directory, api2)) {
            one.startSidecar("--peer=2=" + two.peers());
            two.startSidecar("--peer=1=" + one.peers());

            String output = Toolchains.go(MODULE, "test", "-tags=sidecars", "-count=1", "-v", "-run=" + test)
                    .env("SIDECAR_1", api1)
                    .env("SIDECAR_2", api2)
                    .check();

            assertThat(output).contains("--- PASS: " + test);
        }
    }
}
