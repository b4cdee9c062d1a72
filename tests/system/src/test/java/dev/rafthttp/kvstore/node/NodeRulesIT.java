package dev.rafthttp.kvstore.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs {@code verify-node} against the kvstore node. */
@Tag("nodes")
class NodeRulesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** Contains the verify-node output. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldPassNodeConformanceChecks() throws Exception {
        List<URI> urls = Stream.generate(FreeUrls::next).limit(5).toList();
        String cluster = "a=" + urls.get(0) + ",b=" + urls.get(1) + ",c=" + urls.get(2);
        List<String> verifyNode = List.of(
                "verify-node",
                "--name=a",
                "--initial-cluster=" + cluster,
                "--listen-node=" + urls.get(3),
                "--entries=5200",
                "--timeout=20s");
        try (ChildProcess verification =
                Jvm.rafthttp(List.of("-Xmx128m"), verifyNode).start(directory.resolve("report"))) {
            // Close the node after it fails, as the node command does.
            try (NodeProcess node = new NodeProcess(options(cluster, urls), new StopSignal())) {
                node.start();

                await().atMost(TIMEOUT)
                        .until(() -> node.failure().isPresent()
                                || !verification.process().isAlive());

                assertThat(node.failure()).map(FatalException::exitStatus).contains(NodeProcess.EXIT_REMOVED);
            }
            assertThat(verification.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            assertThat(verification.output())
                    .contains(
                            "for the node to start an election",
                            "passed    order",
                            "passed    reconnect",
                            "passed    removal",
                            ", 0 failed,");
        }
    }

    private NodeOptions options(String cluster, List<URI> urls) {
        return CommandLine.populateCommand(
                        new NodeCommand(new StopSignal()),
                        "--name=a",
                        "--initial-cluster=" + cluster,
                        "--node=" + urls.get(3),
                        "--data-dir=" + directory.resolve("data"),
                        "--listen-kv=" + urls.get(4),
                        "--kv-urls=" + cluster)
                .options();
    }
}
