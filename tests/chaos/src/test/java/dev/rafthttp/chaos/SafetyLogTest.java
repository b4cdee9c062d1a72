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
    void shouldParseViolationsAndCheckerCount() throws IOException {
        String begin = "2026-12-24T03:30:00Z INFO " + SafetyLog.CHECKED + " in the messages that pass\n";
        String violation = "relay-b_1 | 2026-12-24T03:30:01Z ERROR single-vote violated: member 1 voted twice\n";
        Path log = directory.resolve("log");

        Files.writeString(log, "relay-a_1 | " + begin + "relay-b_1 | " + begin + "etcd-a_1 | elected\n" + violation);
        SafetyLog two = SafetyLog.read(log, Kind.ETCD);
        Files.writeString(log, "relay-a_1 | " + begin + "relay-b_1 | " + begin + "relay-c_1 | " + begin);

        assertThat(two).isEqualTo(new SafetyLog(2, List.of(violation.strip())));
        assertThat(two.isComplete()).isFalse();
        assertThat(SafetyLog.read(log, Kind.ETCD).isComplete()).isTrue();
    }

    @Test
    void shouldIgnoreWhatUsersNodeLogs() throws IOException {
        String violation = "sidecar-b-1  | ERROR single-vote violated: member 1 voted twice";
        Path log = Files.write(directory.resolve("log"), List.of("node-a-1     | constraint violated: x", violation));

        assertThat(SafetyLog.read(log, Kind.OWN).violations()).containsExactly(violation);
    }
}
