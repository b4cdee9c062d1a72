package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests examples/raft-rs, which uses raft-rs. */
@Tag("rust")
class RustRaftIT extends RaftStoreChecks {
    private static final String CRATE = "examples/raft-rs";

    @Override
    Path build(Path programs) throws Exception {
        return ExampleStore.RAFT_RS.build(programs);
    }

    /** These test the log format, which examples/openraft shares. */
    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldPassUnitTests(@TempDir Path target) {
        assertThat(Toolchains.cargo(CRATE, target, "test").check()).contains("test record::tests::");
    }
}
