package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.GoModules;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client for Go passes its own tests, and compiles with both versions of etcd's Raft. */
class GoClientIT {
    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"clients/go", "clients/go/etcdraft", "clients/go/etcdraft36"})
    void shouldPassItsTests(String module) throws Exception {
        Path log = folder.resolve("log");
        GoModules.assumeUsable(module, log);

        GoModules.go(module, log, "test", "-vet=all", "-count=1", "./...");
    }
}
