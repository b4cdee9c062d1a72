package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SafetyLogTest {
    @TempDir
    private Path directory;

    @Test
    void shouldFindViolations() throws IOException {
        String violation = "relay-b_1 | 2026-12-24T03:30:01Z ERROR single-vote violated: member 1 voted twice";
        Path log = Files.write(directory.resolve("log"), List.of("etcd-a_1 | elected", violation));

        assertThat(SafetyLog.violations(log, Kind.ETCD)).containsExactly(violation);
    }

    @Test
    void shouldIgnoreWhatUsersNodeLogs() throws IOException {
        String violation = "sidecar-b-1  | ERROR single-vote violated: member 1 voted twice";
        Path log = Files.write(directory.resolve("log"), List.of("node-a-1     | constraint violated: x", violation));

        assertThat(SafetyLog.violations(log, Kind.OWN)).containsExactly(violation);
    }
}
