package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.Checkout;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Tests examples/python-raft, which uses the HTTP API without a client library. */
@Tag("nodes")
class PythonRaftIT extends RaftStoreChecks {
    @Override
    Path build(Path programs) {
        return Checkout.resolve("examples/python-raft/node.py");
    }

    @Override
    String verificationSummary() {
        return "13 passed, 0 failed, 0 skipped";
    }
}
