package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Toolchains;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client for Go passes its own tests, and compiles with both versions of etcd's Raft. So do the stores that use it. */
class GoClientIT {
    @ParameterizedTest
    @ValueSource(strings = {"clients/go", "clients/go/etcdraft", "clients/go/etcdraft36", "examples/go-raft"})
    void shouldPassItsTests(String module) throws Exception {

        Toolchains.go(module, "test", "-vet=all", "-count=1", "./...").check();
    }
}
