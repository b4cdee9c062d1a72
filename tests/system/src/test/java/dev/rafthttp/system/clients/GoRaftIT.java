package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.GoModules;
import java.nio.file.Path;

/** The store of examples/go-raft, on go.etcd.io/raft. */
class GoRaftIT extends RaftStoreChecks {
    private static final String MODULE = "examples/go-raft";

    GoRaftIT() {
        super(Checkout.resolve(MODULE), ".go");
    }

    @Override
    Path build(Path programs) throws Exception {
        Path program = programs.resolve("go-raft");
        Path log = programs.resolve("go.log");
        GoModules.assumeUsable(MODULE, log);
        GoModules.go(MODULE, log, "build", "-o", program.toString(), ".");
        return program;
    }
}
