package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of the Go client, its adapters, and the Go example stores. */
class GoClientIT {
    @ParameterizedTest
    @ValueSource(strings = {"clients/go", "clients/go/etcdraft", "clients/go/etcdraft36", "examples/etcd-raft"})
    void shouldPassGoTests(String module) throws Exception {
        Toolchains.go(module, "test", "-vet=all", "-short", "-count=1", "./...").check();
    }

    /** {@code go vet} finds code that needs a later version than the module's. */
    @ParameterizedTest
    @ValueSource(strings = {"clients/go/etcdraft", "clients/go/etcdraft36", "clients/go/hashicorpraft"})
    void shouldRequireNoLaterGoThanDependencies(String module) {
        String format = "{{with .Module}}{{if not .Main}}{{.GoVersion}}{{end}}{{end}}";
        List<String> dependencies = Toolchains.go(module, "list", "-deps", "-f", format)
                .check()
                .lines()
                .toList();

        assertThat(Toolchains.go(module, "list", "-m", "-f", "{{.GoVersion}}")
                        .check()
                        .strip())
                .isIn(dependencies);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "clients/go/sidecartest",
                "clients/go/etcdraft",
                "clients/go/etcdraft36",
                "clients/go/hashicorpraft",
                "examples/minimal/go/calls"
            })
    @Tag("nodes")
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldPassGoTestsWithRealSidecars(String module, @TempDir Path directory) throws IOException {
        String output = Toolchains.go(module, "test", "-vet=all", "-tags=sidecars", "-count=1", "-v")
                .env("RAFTHTTP", Jvm.launcher(directory, List.of("-Xmx128m")))
                .check();

        assertThat(output)
                .containsPattern("--- PASS: Test(WithSidecars|IsolatesAndHeals|RaftReplicatesWithoutGroups) ");
    }
}
