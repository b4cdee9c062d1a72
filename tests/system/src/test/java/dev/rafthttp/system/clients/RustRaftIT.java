package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Tests examples/raft-rs, which uses raft-rs. */
@Tag("rust")
class RustRaftIT extends RaftStoreChecks {
    private static final String CRATE = "examples/raft-rs";

    @Override
    Path build(Path programs) throws Exception {
        Toolchains.cargo(CRATE, programs, "build").check();
        return programs.resolve("debug/raft-rs-store");
    }
}
