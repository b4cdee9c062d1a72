package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.SidecarLauncher;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the log output of a healthy sidecar. */
@Tag("service")
class LogIT extends SidecarFixture {
    @ParameterizedTest
    @ValueSource(strings = {"info", "debug"})
    void shouldLogNoWarningsOrJettyOutputOnStartup(String level) throws Exception {
        ChildProcess sidecar = SidecarLauncher.member("a", "cafe")
                .peer("a", peerA)
                .listenNode(nodeA)
                // Include a "." segment, as resolving a relative path such as ./snapshots would.
                .snapshotDir(directory.resolve("./snapshots"))
                .options("--log-level=" + level)
                .fromClassPath("-Xmx64m")
                .start(directory.resolve("a.log"));
        running.add(sidecar);
        sidecar.awaitHealthy(nodeA);

        assertThat(sidecar.output().lines()).noneMatch(line -> line.contains(" WARN ") || line.contains(" ERROR "));
        assertThat(sidecar.output().lines())
                .filteredOn(line -> line.contains(" o.e.j"))
                .isEmpty();
    }
}
