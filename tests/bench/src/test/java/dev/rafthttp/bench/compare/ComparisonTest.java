package dev.rafthttp.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Metric;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ComparisonTest {
    private static List<String> line(double rate, double cpu) {
        return List.of(Lines.throughput("x", 128, 1, 1_000, 1_000 / rate, cpu));
    }

    @Test
    void shouldReportMedianOfPerRoundRatios() {
        Comparison comparison = new Comparison(Scenario.THROUGHPUT_128, List.of("rafthttp", "go-3.4"));
        for (double[] round : new double[][] {{4000, 1000}, {9000, 1500}, {1000, 500}}) {
            comparison.add("rafthttp", line(round[0], 0.5));
            comparison.add("go-3.4", line(round[1], 2));
        }

        assertThat(comparison.rows().lines())
                .containsExactly(
                        "| 128 B entries, 1 per message, 2,048 messages in flight:"
                                + " messages/s | 4,000 | 1,000 | 4.00 × |  |",
                        "| 128 B entries, 1 per message, 2,048 messages in flight:"
                                + " CPU µs per message | 0.50 | 2.00 | 0.25 × |  |");
    }

    @Test
    void shouldShowWireBytesWhenReported() {
        List<String> programs = List.of("rafthttp", "tcp", "go-3.4");
        Comparison comparison = new Comparison(Scenario.THROUGHPUT_128X64, programs);
        comparison.add("rafthttp", List.of(line(9, 1).get(0) + "  wire 120.0 B/msg"));
        comparison.add("tcp", line(9, 1));
        comparison.add("go-3.4", List.of(line(9, 1).get(0) + "  wire 1540.0 B/msg"));

        assertThat(Comparison.header(programs)).contains("| wire bytes per message |\n");
        assertThat(comparison.rows().lines().toList().get(0)).endsWith("| rafthttp 120, go-3.4 1,540 |");
    }

    @ParameterizedTest
    @CsvSource({
        "THROUGHPUT_1M, rafthttp --transport rafthttp; go; tcp --transport tcp; no-checksums --peer-checksums=off;"
                + " go-executor --raft-goroutine",
        "RANDOM_4K, rafthttp --peer-compression=zstd; no-compression --peer-compression=off",
        "REPLAY_100MBIT, rafthttp --peer-compression=zstd; go; no-compression --peer-compression=off"
    })
    void shouldSelectContendersForScenario(Scenario scenario, String expected) {
        List<Program> programs = Stream.of("rafthttp", "go", "tcp", "no-checksums", "no-compression", "go-executor")
                .map(name -> new Program(name, List.of()))
                .toList();

        assertThat(Contender.of(scenario, programs))
                .map(each -> (each + " " + String.join(" ", each.options())).strip())
                .containsExactly(expected.split("; "));
    }

    @Test
    void shouldRejectRoundWhenMetricIsMissing() {
        Comparison comparison = new Comparison(Scenario.MIXED, List.of("rafthttp", "go-3.4"));

        assertThatThrownBy(() -> comparison.add("go-3.4", List.of("lost 3 messages")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("go-3.4 did not report MB/s")
                .hasMessageContaining("lost 3 messages");
    }

    @Test
    void shouldParseMetricsFromResultLine() {
        String line = "go mixed size=8 rate=200 n=9 p50=1.5us p99=2.5us p999=3.5us max=4.5us  7 msg/s  8.5 MB/s";

        assertThat(Metric.P50.in(line)).hasValue(1.5);
        assertThat(Metric.P99.in(line)).hasValue(2.5);
        assertThat(Metric.MAX.in(line)).hasValue(4.5);
        assertThat(Metric.MESSAGES.in(line)).hasValue(7);
        assertThat(Metric.MEGABYTES.in(line)).hasValue(8.5);
        assertThat(Metric.CPU.in(line)).isEmpty();
    }

    @Test
    void shouldLeaveCellsEmptyForSkippedPrograms() {
        Comparison comparison = new Comparison(Scenario.PEERS, List.of("rafthttp", "go-3.4"));
        comparison.add(
                "rafthttp",
                List.of(
                        "rafthttp peers=1 size=128 window=2048 n=9  7 msg/s  8.5 MB/s  cpu 9.99 us/msg  threads"
                                + " 9  heap 9 KiB/peer",
                        "rafthttp with 256 peers: 2100000 messages per second in total, 0.890 us of CPU per message,"
                                + " 93 KiB of heap per peer. Compared with the 1-peer run:"
                                + " 1.60 x the CPU per message, -2 additional threads."));

        assertThat(comparison.rows().lines())
                .containsExactly(
                        "| 256 peers in one process: messages/s | 2,100,000 |  |  |  |",
                        "| 256 peers in one process: CPU µs per message | 0.89 |  |  |  |",
                        "| 256 peers in one process: CPU per message relative to one peer | 1.60 |  |  |  |",
                        "| 256 peers in one process: additional threads | -2.00 |  |  |  |",
                        "| 256 peers in one process: idle heap per peer, KiB | 93.00 |  |  |  |");
    }

    private static List<String> paced(double p50, double cpu, double sidecarsCpu) {
        String line = Lines.format(
                "x paced size=128 rate=2000 n=9 p50=%.1fus p99=%.1fus p999=9.0us max=9.0us  cpu %.2f us/msg "
                        + " 4.00 switches/msg",
                p50, 2 * p50, cpu);
        return List.of(
                sidecarsCpu == 0
                        ? line
                        : line + Lines.format("  sidecars cpu %.2f us/msg  3.00 switches/msg", sidecarsCpu));
    }

    @Test
    void shouldReportLibraryAndSidecarRowsInPacedScenario() {
        Comparison comparison = new Comparison(Scenario.PACED, List.of("rafthttp", "go-3.4", "tcp"));
        comparison.add("rafthttp", paced(22, 60, 0));
        comparison.add("rafthttp", Carrier.SIDECAR, paced(110, 250, 200));
        comparison.add("go-3.4", paced(40, 80, 0));
        comparison.add("tcp", paced(20, 50, 0));

        String title = "| 128 B entries at 2,000 messages/s";
        assertThat(comparison.rows().lines())
                .contains(
                        title + ": CPU µs per message | 60.00 | 80.00 | 0.75 × | 50.00 | 1.20 × |  |",
                        title + ": p50 µs | 22.00 | 40.00 | 0.55 × | 20.00 | 1.10 × |  |",
                        title
                                + " through two sidecars: CPU µs per message | 250 | 80.00 | 3.13 × | 50.00 |"
                                + " 5.00 × |  |",
                        title + " through two sidecars: CPU µs per message (sidecars only) | 200 |  |  |  |  |  |");
    }

    @Test
    void shouldRejectRoundWhenSidecarMetricsAreMissing() {
        Comparison comparison = new Comparison(Scenario.PACED, List.of("rafthttp"));

        assertThatThrownBy(() -> comparison.add("rafthttp", Carrier.SIDECAR, paced(110, 250, 0)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("(sidecars only)");
    }
}
