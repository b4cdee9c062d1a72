package dev.rafthttp.system.clients;

import dev.rafthttp.kvstore.node.StoreMain;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;

/** The key-value stores in {@code examples}, which a {@link RaftMember} can run. */
enum ExampleStore {
    ETCD_RAFT,
    SHARDED,
    HASHICORP_RAFT,
    RAFT_RS,
    OPENRAFT,
    PYTHON_RAFT,
    MICRORAFT;

    /** Builds the store in a directory, and returns the executable. */
    Path build(Path directory) throws IOException {
        Path programs = directory.toAbsolutePath();
        Path program = programs.resolve(toString());
        return switch (this) {
            case ETCD_RAFT, HASHICORP_RAFT -> {
                Toolchains.go("examples/" + this, "build", "-o", program, ".").check();
                yield program;
            }
            case SHARDED -> {
                Toolchains.go("examples/etcd-raft", "build", "-o", program, "./sharded")
                        .check();
                yield program;
            }
            case RAFT_RS, OPENRAFT -> {
                Toolchains.cargo("examples/" + this, programs, "build").check();
                yield programs.resolve("debug/" + this + "-store");
            }
            case PYTHON_RAFT -> {
                Path python =
                        VirtualEnvironment.create(programs.resolve("venv")).interpreter();
                Files.writeString(
                        program,
                        "#!/bin/sh\nexec '%s' -B '%s' \"$@\"\n"
                                .formatted(python, Checkout.resolve("examples/python-raft/node.py")));
                yield Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
            }
            // A JVM that is killed after a migration leaves SQLite's native library in its temporary directory.
            case MICRORAFT ->
                Jvm.script(program, Jvm.main(List.of("-Djava.io.tmpdir=" + programs), StoreMain.class, List.of()));
        };
    }

    /** Returns the name of the store's directory. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
