package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class TableTest {
    private static final Outcome GOOD =
            new Outcome(1, 1_234, 0, 2_000, 0, true, Duration.ofMillis(2_300), Duration.ofMillis(400), List.of());

    private final Table table = new Table();

    private String printed() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        table.print(new PrintStream(bytes, true, StandardCharsets.UTF_8));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    @Test
    void shouldPassWhenClusterRecoversWithoutLoss() {
        table.add(Kind.KV, Scenario.leaderFault(Fault.KILL_NODE), GOOD);

        assertThat(table.isSuccessful()).isTrue();
        assertThat(printed())
                .contains("| kv | kill-node | 1 | 1,234 | 0 | 0 of 2,000 | equal | 2.3 s | 0.4 s |")
                .doesNotContain("PROBLEM");
    }

    @Test
    void shouldExplainFindingInOrderOfTime() {
        Instant noon = Instant.parse("2027-01-02T12:00:00Z");
        Finding finding = new Finding(
                        "a write was lost", List.of(new Operation(noon.plusSeconds(1), noon.plusSeconds(2), "second")))
                .with(List.of(new Operation(noon, noon.plusMillis(5), "first")));
        Outcome failed = new Outcome(1, 10, 3, 0, 0, false, Duration.ZERO, Duration.ZERO, List.of(finding));

        table.add(Kind.KV, Scenario.random(1, 10), failed.and(Outcome.NONE));

        assertThat(table.isSuccessful()).isFalse();
        assertThat(printed().lines())
                .contains("| kv | random-1 | 1 | 10 | 3 | not checked | DIFFERENT | 0.0 s | 0.0 s |")
                .endsWith(
                        "PROBLEM: kv random-1: a write was lost",
                        "  12:00:00.000 to 12:00:00.005  first",
                        "  12:00:01.000 to 12:00:02.000  second");
    }

    @Test
    void shouldFailWhenScenarioDoesNotComplete() {
        table.addFailure(Kind.KV, "random-1", new IllegalStateException("no leader within 60 s"));

        assertThat(table.isSuccessful()).isFalse();
        assertThat(printed()).contains("PROBLEM: kv random-1: no leader within 60 s");
    }

    @Test
    void shouldReportSafetyViolation() {
        table.add(Kind.KV, new SafetyLog(3, List.of()));
        assertThat(table.isSuccessful()).isTrue();

        table.add(Kind.ETCD, new SafetyLog(3, List.of("relay-a: single-vote violated: …")));

        assertThat(table.isSuccessful()).isFalse();
        assertThat(printed())
                .contains("kv: 0 Raft safety violations")
                .contains("etcd: 1 Raft safety violations")
                .contains("PROBLEM: etcd: relay-a: single-vote violated: …");
    }

    @Test
    void shouldFailWhenSafetyCheckerIsMissing() {
        table.add(Kind.KV, new SafetyLog(2, List.of()));

        assertThat(table.isSuccessful()).isFalse();
        assertThat(printed()).contains("PROBLEM: kv: safety checker did not run on every member");
    }
}
