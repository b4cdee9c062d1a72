package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Checkout;
import java.nio.file.Path;
import java.util.Map;

/** The store of examples/rust-raft, on raft-rs. */
class RustRaftIT extends RaftStoreChecks {
    private static final String CRATE = "examples/rust-raft";

    RustRaftIT() {
        super(Checkout.resolve(CRATE).resolve("src"), ".rs");
    }

    @Override
    Path build(Path programs) throws Exception {
        Path log = programs.resolve("cargo.log");
        RustCrates.assumeUsable(CRATE, log);
        RustCrates.cargo(CRATE, log, Map.of("CARGO_TARGET_DIR", programs.toString()), "build");
        return programs.resolve("debug/rust-raft");
    }
}
