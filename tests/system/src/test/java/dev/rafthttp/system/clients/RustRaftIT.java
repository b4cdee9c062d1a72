package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Tests examples/rust-raft, which uses raft-rs. */
@Tag("rust")
class RustRaftIT extends RaftStoreChecks {
    private static final String CRATE = "examples/rust-raft";

    @Override
    Path build(Path programs) throws Exception {
        Toolchains.cargo(CRATE, programs, "build").check();
        return programs.resolve("debug/rust-raft");
    }
}
