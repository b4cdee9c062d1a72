package dev.rafthttp.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetricTest {
    private static final List<String> LINES = List.of(
            "go mixed size=8 rate=200 n=9 p50=1.5us p99=2.5us p999=3.5us max=4.5us  7 msg/s  8.5 MB/s",
            "sidecar resident 90.0 MiB",
            "resident 30.0 MiB");

    @ParameterizedTest
    @CsvSource({
        "P50, 1.5",
        "P99, 2.5",
        "MAX, 4.5",
        "MESSAGES, 7",
        "MEGABYTES, 8.5",
        "RESIDENT, 30",
        "SIDECAR_RESIDENT, 90"
    })
    void shouldFindValueInOutput(Metric metric, double value) {
        assertThat(metric.in(LINES)).isEqualTo(value);
    }

    @Test
    void shouldFailWhenValueIsMissing() {
        assertThatThrownBy(() -> Metric.CPU.in(LINES)).hasMessageContainingAll("CPU µs per message", "go mixed");
    }
}
