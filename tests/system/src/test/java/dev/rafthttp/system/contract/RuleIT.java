package dev.rafthttp.system.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.system.contract.Verdict.Kind;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that each check fails only for the node that violates its rule. */
@Tag("nodes")
class RuleIT {
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(15);
    private static final int ENTRIES = 1_200;

    /**
     * Number of nodes to check in parallel. The checks spend most of their time waiting, so this many can run even on a
     * two-core machine.
     */
    private static final int CONCURRENT_NODES = 7;

    /** Contains the node logs, which are kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldFailOnlyViolatedRuleWhenNodeIsFaulty() throws Exception {
        Path program = FaultyGoNode.build(directory.toAbsolutePath());
        ExecutorService executor = Executors.newFixedThreadPool(CONCURRENT_NODES);
        try {
            Future<Map<Rule, Verdict>> correct = executor.submit(() -> verdicts(program, "none"));
            Map<Rule, Future<Map<Rule, Verdict>>> runs = new EnumMap<>(Rule.class);
            for (Rule broken : Rule.values()) {
                runs.put(broken, executor.submit(() -> verdicts(program, broken.toString())));
            }
            assertThat(correct.get().values()).allMatch(verdict -> verdict.kind() == Kind.PASSED);
            for (Map.Entry<Rule, Future<Map<Rule, Verdict>>> run : runs.entrySet()) {
                Map<Rule, Verdict> verdicts = run.getValue().get();
                assertThat(verdicts.entrySet())
                        .as("verdicts for a node that violates %s: %s", run.getKey(), verdicts)
                        .filteredOn(each -> each.getValue().kind() == Kind.FAILED)
                        .extracting(Map.Entry::getKey)
                        .containsExactly(run.getKey());
            }
        } finally {
            executor.shutdownNow();
        }
    }

    private Map<Rule, Verdict> verdicts(Path program, String broken) throws IOException, InterruptedException {
        List<URI> urls = Stream.generate(FreeUrls::next).limit(5).toList();
        try (SimulatedCluster cluster = new SimulatedCluster(urls.get(3), 1, List.of(2L, 3L))) {
            ChildProcess node = start(program, broken, urls);
            try (node) {
                return cluster.check(STEP_TIMEOUT, ENTRIES);
            }
        }
    }

    private ChildProcess start(Path program, String broken, List<URI> urls) throws IOException {
        Path nodeDirectory = Files.createDirectory(directory.resolve("node-" + broken));
        return Command.of(
                        program,
                        "--id=1",
                        "--node=" + urls.get(3),
                        "--members=1=" + urls.get(0) + ",2=" + urls.get(1) + ",3=" + urls.get(2),
                        "--data=" + nodeDirectory.resolve("data"),
                        "--listen=" + urls.get(4).getAuthority())
                .env("FAULT", broken)
                .start(nodeDirectory.resolve("log"));
    }
}
