package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Sends a snapshot far larger than the 128 MiB sidecar heap with the Go client's regular send method. */
@Tag("nodes")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class LargeSnapshotIT {
    private static final Path NODES = Checkout.resolve("tests/system/src/test/large-snapshot");

    private static final int MIB = 1024;

    /** A generous timeout, because the transfer can be slow on a loaded machine. */
    private static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(10);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldTransfer1GibSnapshotWithGoClient() throws IOException {
        Path program = directory.resolve("node").toAbsolutePath();
        Toolchains.go("clients/go/etcdraft", "build", "-o", program, NODES.resolve("node.go"))
                .check();
        URI api1 = FreeUrls.next();
        URI api2 = FreeUrls.next();
        try (RaftMember one = new RaftMember("1", directory, api1);
                RaftMember two = new RaftMember("2", directory, api2);
                ChildProcess sender = Command.of(program, api1, 1, MIB).start(directory.resolve("sender.log"));
                ChildProcess receiver = Command.of(program, api2, 2, MIB).start(directory.resolve("receiver.log"))) {
            one.startOptimizedSidecar("--peer=2=" + two.peers());
            two.startOptimizedSidecar("--peer=1=" + one.peers());

            await().atMost(TRANSFER_TIMEOUT)
                    .until(() -> !lines(sender, "report ").isEmpty());
            assertThat(lines(sender, "report ")).as(sender::output).containsExactly("true");
            await().atMost(RaftMember.TIMEOUT)
                    .until(() -> !lines(receiver, "received ").isEmpty());
            assertThat(lines(receiver, "received ")).isEqualTo(lines(sender, "sent "));

            // Restart the sidecar. If the snapshot were still pending, the client would report it a second time.
            one.killSidecar();
            one.startSidecar("--peer=2=" + two.peers());
            await().atMost(RaftMember.TIMEOUT)
                    .until(() -> sender.output().matches("(?s).*report true.*connected to the sidecar.*"));
            assertThat(lines(sender, "report ")).containsExactly("true");
        }
    }

    /** Returns the rest of each line of output that begins with the prefix. */
    private static List<String> lines(ChildProcess node, String prefix) {
        return node.output()
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }
}
