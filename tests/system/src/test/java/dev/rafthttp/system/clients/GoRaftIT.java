package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Tests examples/go-raft, which uses go.etcd.io/raft. */
@Tag("nodes")
class GoRaftIT extends RaftStoreChecks {
    private static final String MODULE = "examples/go-raft";

    @Override
    Path build(Path programs) throws Exception {
        Path program = programs.resolve("go-raft");
        Toolchains.go(MODULE, "build", "-o", program.toString(), ".").check();
        return program;
    }
}
