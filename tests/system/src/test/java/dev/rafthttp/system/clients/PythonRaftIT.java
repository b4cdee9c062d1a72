package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;

/** Tests examples/python-raft. */
@Tag("nodes")
class PythonRaftIT extends RaftStoreChecks {
    @Override
    Path build(Path programs) throws IOException {
        Path python = VirtualEnvironment.create(programs.resolve("venv")).interpreter();
        Path launcher = Files.writeString(
                programs.resolve("python-raft"),
                "#!/bin/sh\nexec '%s' -B '%s' \"$@\"\n"
                        .formatted(python, Checkout.resolve("examples/python-raft/node.py")));
        return Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    }

    @Override
    String verificationSummary() {
        return " passed, 0 failed, 0 skipped";
    }
}
