package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Tests examples/etcd-raft, which uses go.etcd.io/raft. */
@Tag("nodes")
class GoRaftIT extends RaftStoreChecks {
    private static final String MODULE = "examples/etcd-raft";

    @Override
    Path build(Path programs) throws Exception {
        Path program = programs.resolve("etcd-raft");
        Toolchains.go(MODULE, "build", "-o", program.toString(), ".").check();
        return program;
    }
}
