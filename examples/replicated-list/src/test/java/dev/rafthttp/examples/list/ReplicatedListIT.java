package dev.rafthttp.examples.list;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the MicroRaft example program. */
class ReplicatedListIT {

    @Test
    void shouldReplicateListToAddedMemberAndRestoreItAndExit(@TempDir Path data)
            throws IOException, InterruptedException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        PrintStream stdout = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            ReplicatedList.run(data, true);
            ReplicatedList.main(new String[] {data.toString()});
        } finally {
            System.setOut(stdout);
        }
        assertThat(printed.toString(UTF_8))
                .containsSubsequence(
                        "begins as []",
                        "member 4 has [hello, world]",
                        "begins as [hello, world]",
                        "member 4 has [hello, world]");
        // Check that no thread is left running, because it would prevent the JVM from exiting. A pending query timeout
        // could keep a thread alive for a minute.
        await().pollInSameThread()
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .noneMatch(thread -> !before.contains(thread)
                                && !thread.isDaemon()
                                && !thread.equals(Thread.currentThread())));
    }
}
