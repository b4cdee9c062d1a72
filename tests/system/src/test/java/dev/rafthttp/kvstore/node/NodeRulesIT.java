package dev.rafthttp.kvstore.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.system.contract.Rule;
import dev.rafthttp.system.contract.SimulatedCluster;
import dev.rafthttp.system.contract.Verdict;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Checks the kvstore node against the client contract. */
@Tag("nodes")
class NodeRulesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @ExpectedErrors({"rejected member", "was removed from the cluster"})
    void shouldPassNodeConformanceChecks() throws Exception {
        List<URI> urls = Stream.generate(FreeUrls::next).limit(5).toList();
        String cluster = "a=" + urls.get(0) + ",b=" + urls.get(1) + ",c=" + urls.get(2);
        NodeOptions options = options(cluster, urls);
        List<Long> peers = options.kvUrls().keySet().stream()
                .filter(id -> !id.equals(options.member()))
                .map(MemberId::value)
                .sorted()
                .toList();
        try (SimulatedCluster simulated =
                        new SimulatedCluster(options.sidecar(), options.member().value(), peers);
                NodeProcess node = new NodeProcess(options, new StopSignal())) {
            node.start();

            var verdicts = simulated.check(Duration.ofSeconds(20), 5_200);
            // MicroRaft has no API for a snapshot's result. It repeats its offer on a timer, with any transport.
            verdicts.remove(Rule.SNAPSHOT);

            assertThat(verdicts)
                    .allSatisfy((rule, verdict) ->
                            assertThat(verdict.kind()).as(verdict.detail()).isNotEqualTo(Verdict.Kind.FAILED))
                    .extractingByKeys(Rule.ORDER, Rule.RECONNECT, Rule.REMOVAL)
                    .allMatch(verdict -> verdict.kind() == Verdict.Kind.PASSED);
            await().atMost(TIMEOUT).until(() -> node.failure().isPresent());
            assertThat(node.failure()).map(FatalException::exitStatus).contains(NodeProcess.EXIT_REMOVED);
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
