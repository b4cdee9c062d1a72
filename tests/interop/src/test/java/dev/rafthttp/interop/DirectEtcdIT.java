package dev.rafthttp.interop;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the scenarios without a relay, as a baseline. */
@Tag("etcd")
class DirectEtcdIT {
    @AutoClose
    private static final ClusterScenarios SCENARIOS = new ClusterScenarios(Topology.Form.DIRECT);

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"CERTIFICATE_RENEWAL", "NO_DROPS", "RELAY_CRASH"})
    void shouldStayConsistent(ClusterScenarios.Scenario scenario) {
        SCENARIOS.run(scenario, directory);
    }
}
