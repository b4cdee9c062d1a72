package dev.rafthttp.bench.writes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SampleTest {
    @Test
    void shouldTakeTheMedianOfEachNumber() {
        assertThat(Sample.median(
                        List.of(new Sample(1, 9, 3, 5, 0), new Sample(2, 8, 1, 4, 2), new Sample(3, 7, 2, 6, 1))))
                .isEqualTo(new Sample(2, 8, 2, 5, 1));
    }

    @Test
    void shouldBeTheSameWhenReadFromItsLine() {
        Sample sample = new Sample(12_345.678, 0.25, 1e7, 3, 0);

        assertThat(Sample.parse(sample.toLine())).isEqualTo(sample);
    }
}
