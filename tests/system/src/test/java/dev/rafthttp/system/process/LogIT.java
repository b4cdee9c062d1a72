package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the log output of a healthy sidecar. */
class LogIT extends SidecarFixture {
    @ParameterizedTest
    @ValueSource(strings = {"info", "debug"})
    void shouldLogNoWarningsOrJettyOutputOnStartup(String level) throws Exception {
        ChildProcess sidecar = Jvm.rafthttp(
                        List.of("-Xmx64m"),
                        List.of(
                                "sidecar",
                                "--member-id=a",
                                "--cluster-id=cafe",
                                "--peer=a=" + peerA,
                                "--listen-node=" + nodeA,
                                // Include a "." segment, as resolving a relative path such as ./snapshots would.
                                "--snapshot-dir=" + directory + "/./snapshots",
                                "--log-level=" + level))
                .start(directory.resolve("a.log"));
        running.add(sidecar);
        sidecar.awaitHealthy(nodeA);

        assertThat(sidecar.output().lines()).noneMatch(line -> line.contains(" WARN ") || line.contains(" ERROR "));
        assertThat(sidecar.output().lines())
                .filteredOn(line -> line.contains(" o.e.j"))
                .isEmpty();
    }
}
