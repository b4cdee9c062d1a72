package dev.rafthttp.bench.report;

import static dev.rafthttp.bench.compare.Contender.ETCD;
import static dev.rafthttp.bench.compare.Contender.ETCD_PLAIN;
import static dev.rafthttp.bench.compare.Contender.RAFTHTTP;
import static dev.rafthttp.bench.compare.Contender.SIDECARS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.bench.measure.Spread;
import dev.rafthttp.bench.report.Chart.Bar;
import dev.rafthttp.bench.report.Chart.Better;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChartTest {
    private static final List<Bar> BARS = List.of(
            new Bar(RAFTHTTP, new Spread(220, 160, 240, 3)),
            new Bar(SIDECARS, new Spread(400, 300, 680, 3)),
            new Bar(ETCD, new Spread(160, 150, 170, 3)),
            new Bar(ETCD_PLAIN, new Spread(20, 10, 30, 3)));

    @Test
    void shouldListOnlyClearLossesAgainstAlternativesWithTls() {
        assertThat(new Chart("a", "µs", Better.LOWER, BARS).losses())
                .containsExactly("| µs | sidecars | etcd | 2.50 × |");
        assertThat(new Chart("a", "MB/s", Better.HIGHER, BARS).losses()).isEmpty();
    }

    @Test
    void shouldDrawMedianAndRangeToScale() {
        assertThat(new Chart("a", "µs", Better.LOWER, BARS).svg())
                .containsSubsequence("sidecars", "width=\"200\"", "M150 ", "H340", "400 (300–680)");
    }

    @ParameterizedTest
    @CsvSource({
        "300, 290, 310, 3, 3.00 ×",
        "50, 40, 60, 3, 0.50 ×",
        "300, 102, 310, 3, no clear difference",
        "50, 40, 200, 3, no clear difference",
        "300, 300, 300, 1, no clear difference"
    })
    void shouldStateRatioOnlyWhenRangesDoNotOverlap(double median, double min, double max, int rounds, String ratio) {
        assertThat(new Spread(median, min, max, rounds).dividedBy(new Spread(100, 98, 102, 3)))
                .isEqualTo(ratio);
    }
}
