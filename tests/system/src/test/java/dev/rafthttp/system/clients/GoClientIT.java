package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Toolchains;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of the Go client, its adapters for both etcd Raft versions, and the Go example stores. */
class GoClientIT {
    @ParameterizedTest
    @ValueSource(strings = {"clients/go", "clients/go/etcdraft", "clients/go/etcdraft36", "examples/go-raft"})
    void shouldPassGoTests(String module) throws Exception {

        Toolchains.go(module, "test", "-vet=all", "-count=1", "./...").check();
    }
}
