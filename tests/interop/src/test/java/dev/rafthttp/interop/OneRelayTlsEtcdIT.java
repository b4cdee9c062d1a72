package dev.rafthttp.interop;

import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs scenarios through a single relay with mutual TLS on both sides. {@link RelayEachTlsEtcdIT} covers membership
 * changes with TLS.
 */
@Tag("etcd")
class OneRelayTlsEtcdIT {
    @AutoClose
    private static final ClusterScenarios SCENARIOS = new ClusterScenarios(Topology.Form.ONE_RELAY_TLS);

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @ParameterizedTest
    @EnumSource(names = {"LARGE_VALUES", "CERTIFICATE_RENEWAL", "SNAPSHOT"})
    void shouldStayConsistent(ClusterScenarios.Scenario scenario) {
        SCENARIOS.run(scenario, directory);
    }
}
