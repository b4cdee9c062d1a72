package dev.rafthttp.examples.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.examples.raft.demo.Demo;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Timeouts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the example's programs as processes. */
class ProcessIT {
    @TempDir
    private Path directory;

    @Test
    void shouldEndDemoWithEqualReplicasAndLeaveNothingBehind() {
        Command.Result demo = Jvm.main(List.of("-Djava.io.tmpdir=" + directory), Demo.class, List.of())
                .timeout(Duration.ofMinutes(3))
                .run();

        assertThat(demo.status()).as(demo.output()).isZero();
        assertThat(demo.stdout())
                .containsSubsequence("killed member", "installs the leader's snapshot", "the replicas are equal");
        assertThat(directory).isEmptyDirectory();
        assertThat(ProcessHandle.allProcesses())
                .noneMatch(process -> process.info().commandLine().orElse("").contains(directory.toString()));
    }

    /** A limit on the size of files fails a write midway, as a full disk does. The cluster has one member. */
    @Test
    void shouldExitWithErrorAndKeepEveryCommittedLineWhenDiskIsFull() throws IOException {
        String openssl = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=1 -addext subjectAltName=IP:127.0.0.1";
        Command.of("sh", "-c", openssl + " -keyout 1.key -out 1.pem")
                .in(directory)
                .check();
        String url = "https://127.0.0.1:" + FreeUrls.next().getPort();
        Command member =
                Jvm.main(List.of("-XX:-UsePerfData"), Main.class, List.of("1", "data", "1.pem", "1.key", "1.pem", url));
        List<String> limited = new ArrayList<>(List.of("bash", "-c", "ulimit -f 16 && exec \"$@\"", "bash"));
        limited.addAll(member.words());

        int committed = 0;
        try (ChildProcess full = Command.of(limited).in(directory).startPiped(directory.resolve("errors"))) {
            while (write(full, "x".repeat(1000)).isPresent()) {
                committed++;
            }
            assertThat(full.awaitExit(Timeouts.LONG)).isOne();
            assertThat(full.output()).contains("member 1 has failed", "IOException");
        }

        assertThat(committed).isPositive();
        try (ChildProcess repaired = member.in(directory).startPiped()) {
            assertThat(write(repaired, "one more").orElseThrow()).contains(": " + (committed + 1) + " lines");
        }
    }

    /** Repeats a line until it is committed, and returns the replica's state then, or empty if the member exits. */
    private static Optional<String> write(ChildProcess member, String line) throws IOException {
        PrintStream input = new PrintStream(member.process().getOutputStream(), true, UTF_8);
        BufferedReader output = member.process().inputReader(UTF_8);
        String previous = "";
        input.println(line);
        for (String printed = output.readLine(); printed != null; printed = output.readLine()) {
            if (printed.startsWith("committed: ")) {
                return Optional.of(previous);
            } else if (printed.startsWith("failed: ")) {
                input.println(line);
            }
            previous = printed;
        }
        return Optional.empty();
    }
}
