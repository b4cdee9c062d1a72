package dev.rafthttp.interop;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs scenarios with one relay per member and TLS on every hop. Covers only the scenarios that TLS affects: those that
 * open connections or transfer large amounts of data.
 */
@Tag("etcd")
class RelayEachTlsEtcdIT {
    @AutoClose
    private static final ClusterScenarios SCENARIOS = new ClusterScenarios(Topology.Form.RELAY_EACH_TLS);

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @ParameterizedTest
    @EnumSource(names = {"LARGE_VALUES", "CERTIFICATE_RENEWAL", "SNAPSHOT", "MEMBERSHIP", "LEADER_CRASH"})
    void shouldStayConsistent(ClusterScenarios.Scenario scenario) {
        SCENARIOS.run(scenario, directory);
    }
}
