package dev.rafthttp.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.bench.measure.Spread;
import dev.rafthttp.bench.report.Chart.Better;
import java.util.List;
import org.junit.jupiter.api.Test;

class SummaryTest {
    private static final List<Spread> CELLS =
            List.of(new Spread(300, 250, 350, 3), new Spread(200, 150, 260, 3), new Spread(100, 90, 110, 3));

    @Test
    void shouldMarkFigureWhenItIsClearlyBest() {
        assertThat(Summary.medianRow("µs", Better.LOWER, CELLS)).isEqualTo("| µs | 300 | 200 | **100** |\n");
    }

    @Test
    void shouldMarkNothingWhenBestRangeOverlapsAnother() {
        assertThat(Summary.medianRow("MB/s", Better.HIGHER, CELLS)).isEqualTo("| MB/s | 300 | 200 | 100 |\n");
    }
}
