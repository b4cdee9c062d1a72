package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests examples/etcd-raft, which uses go.etcd.io/raft. */
@Tag("nodes")
class GoRaftIT extends RaftStoreChecks {
    private static final String MODULE = "examples/etcd-raft";

    @Override
    Path build(Path programs) throws Exception {
        return ExampleStore.ETCD_RAFT.build(programs);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldBeLinearizableUnderNemesis(@TempDir Path directory) throws IOException {
        String output = Toolchains.go(MODULE, "test", "-count=1", "-v")
                .env("RAFTHTTP", Jvm.launcher(directory, List.of()))
                .check();

        System.out.println(output);
        assertThat(output).contains("--- PASS: TestLinearizableUnderNemesis ");
    }
}
