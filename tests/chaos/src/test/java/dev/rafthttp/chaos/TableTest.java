package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class TableTest {
    private static final Outcome GOOD =
            new Outcome(1, 1_234, 5, 0, true, Duration.ofMillis(2_300), Duration.ofMillis(400));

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
                .contains("| kv | kill-node | 1 | 1,234 | 0 | equal | 2.3 s | 0.4 s |")
                .doesNotContain("PROBLEM");
    }

    @Test
    void shouldReportLostWrites() {
        table.add(
                Kind.ETCD,
                Scenario.rollingRestart(),
                GOOD.and(new Outcome(1, 10, 0, 3, true, Duration.ZERO, Duration.ZERO)));

        assertThat(table.isSuccessful()).isFalse();
        assertThat(printed()).contains("PROBLEM: etcd rolling-restart: 3 acknowledged writes lost, replicas equal");
    }

    @Test
    void shouldReportDivergedReplicas() {
        Outcome different = new Outcome(1, 10, 0, 0, false, Duration.ZERO, Duration.ZERO);
        table.add(Kind.KV, Scenario.random(1, 10), GOOD.and(different).and(GOOD));

        assertThat(table.isSuccessful()).isFalse();
        assertThat(printed())
                .contains("| DIFFERENT |")
                .contains("PROBLEM: kv random-1: 0 acknowledged writes lost, replicas different");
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
