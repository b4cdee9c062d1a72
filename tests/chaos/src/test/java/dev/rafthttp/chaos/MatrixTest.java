package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MatrixTest {
    private static final Outage OUTAGE = Outage.ALL.get(0);
    private static final Verdict PASSED = new Verdict(List.of(), 0, List.of(), Duration.ofMillis(1_200), 4);
    private static final Verdict ELECTION = new Verdict(List.of(), 0, List.of("election"), Duration.ZERO, 4);

    private final Matrix matrix = new Matrix(List.of(Kind.CONTROL, Kind.KV_GO, Kind.KV));

    @Test
    void shouldFailWithoutRetryOnViolation() {
        matrix.add(OUTAGE, Kind.CONTROL, PASSED);
        matrix.add(OUTAGE, Kind.KV_GO, new Verdict(List.of("late write"), 0, List.of("election"), Duration.ZERO, 4));

        assertThat(matrix.isInconclusive(OUTAGE, Kind.KV_GO)).isFalse();
        assertThat(matrix.isSuccessful()).isFalse();
        assertThat(printed())
                .contains("| scenario | control | kv-go | kv |")
                .contains("| leader-kill-node | pass, 1.2 s | FAILED | n/a |")
                .contains("PROBLEM: kv-go leader-kill-node: late write; election");
    }

    @Test
    void shouldPassAndReportElectionWhenRetrySucceeds() {
        matrix.add(OUTAGE, Kind.KV_GO, ELECTION);
        assertThat(matrix.isInconclusive(OUTAGE, Kind.KV_GO)).isTrue();
        assertThat(matrix.isSuccessful()).isFalse();

        matrix.add(OUTAGE, Kind.KV_GO, PASSED);

        assertThat(matrix.isSuccessful()).isTrue();
        assertThat(printed())
                .contains("pass, 1.2 s (attempt 2)")
                .contains("REPEATED: kv-go leader-kill-node: election");
    }

    private String printed() {
        matrix.addRow(OUTAGE);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        matrix.print(new PrintStream(bytes, true, StandardCharsets.UTF_8));
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
