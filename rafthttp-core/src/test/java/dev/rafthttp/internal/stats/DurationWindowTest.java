package dev.rafthttp.internal.stats;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DurationWindowTest {
    private final DurationWindow recent = new DurationWindow(128);

    @Test
    void shouldReturnZeroWhenEmpty() {
        assertThat(recent.quantile(0.5)).isZero();
    }

    @Test
    void shouldComputeQuantiles() {
        for (int nanos = 100; nanos >= 1; nanos--) {
            recent.record(nanos);
        }

        assertThat(recent.quantile(0)).isEqualTo(1);
        assertThat(recent.quantile(0.5)).isEqualTo(51);
        assertThat(recent.quantile(0.99)).isEqualTo(100);
        assertThat(recent.quantile(1)).isEqualTo(100);
    }

    @Test
    void shouldEvictOldestSamplesWhenFull() {
        for (int i = 0; i < 100; i++) {
            recent.record(1_000_000);
        }
        for (int i = 0; i < 128; i++) {
            recent.record(5);
        }

        assertThat(recent.quantile(1)).isEqualTo(5);
    }
}
