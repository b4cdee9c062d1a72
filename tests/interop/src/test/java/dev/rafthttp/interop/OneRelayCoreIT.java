package dev.rafthttp.interop;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the core scenarios through a single relay. {@link OneRelayEtcdIT} runs the full set in a slower tier. */
class OneRelayCoreIT {
    @AutoClose
    private static final ClusterScenarios SCENARIOS = new ClusterScenarios(Topology.Form.ONE_RELAY);

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @ParameterizedTest
    @EnumSource(names = {"LARGE_VALUES", "SNAPSHOT", "MEMBERSHIP", "LEADER_CRASH"})
    void shouldStayConsistent(ClusterScenarios.Scenario scenario) {
        SCENARIOS.run(scenario, directory);
    }
}
