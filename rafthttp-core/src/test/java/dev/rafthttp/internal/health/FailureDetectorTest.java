package dev.rafthttp.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.fixture.PeerFixture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FailureDetectorTest {
    private static final long SECOND = millis(1000);

    private final FailureDetector detector = new FailureDetector(PeerFixture.config(builder -> builder));

    private static long millis(long count) {
        return TimeUnit.MILLISECONDS.toNanos(count);
    }

    private void measure(int times, long millis) {
        for (int i = 0; i < times; i++) {
            detector.measured(millis(millis));
        }
    }

    @Test
    void shouldUseBaseTimeoutsWithoutMeasurements() {
        assertThat(detector.reportNanos(Dialect.PUSH)).isEqualTo(millis(1500));
        assertThat(detector.reportNanos(Dialect.ETCD))
                .as("more than a third of the read timeout")
                .isEqualTo(millis(1900));
        assertThat(detector.closeNanos(SECOND)).isEqualTo(SECOND);
        assertThat(detector.dialNanos(SECOND)).isEqualTo(SECOND);
    }

    @Test
    void shouldExtendTimeoutsByRoundTripTime() {
        measure(100, 300);

        assertThat(detector.reportNanos(Dialect.PUSH)).isEqualTo(millis(1500 + 3 * 300));
        assertThat(detector.closeNanos(SECOND)).isEqualTo(millis(1000 + 7 * 300));
        assertThat(detector.dialNanos(SECOND)).isEqualTo(millis(1000 + 4 * 300));
    }

    @Test
    void shouldExtendOnlyCloseTimeoutWhenLatencyVaries() {
        measure(100, 100);

        measure(1, 900);

        assertThat(detector.reportNanos(Dialect.PUSH)).isEqualTo(millis(1500 + 3 * 100));
        assertThat(detector.closeNanos(SECOND)).isEqualTo(millis(1000 + 7 * (200 + 4 * 200)));
    }

    @Test
    void shouldRaiseMinimumRoundTripWhenLatencyStaysHigh() {
        measure(1, 1);

        measure(16, 200);

        assertThat(detector.reportNanos(Dialect.PUSH)).isEqualTo(millis(1500 + 3 * 200));
    }

    @Test
    void shouldCapTimeoutExtensionAtFifteenSeconds() {
        measure(1, 3_600_000);

        assertThat(detector.reportNanos(Dialect.PUSH)).isEqualTo(millis(16_500));
        assertThat(detector.closeNanos(SECOND)).isEqualTo(16 * SECOND);
        assertThat(detector.dialNanos(SECOND)).isEqualTo(16 * SECOND);
    }

    @Test
    void shouldCapReportTimeoutAtStreamTimeout() {
        FailureDetector shortTimeout =
                new FailureDetector(PeerFixture.config(builder -> builder.streamTimeout(Duration.ofSeconds(1))));

        assertThat(shortTimeout.reportNanos(Dialect.PUSH)).isEqualTo(SECOND);
    }

    @Test
    void shouldLimitEffectOfSingleOutlier() {
        measure(3, 1);
        measure(1, 10_000);

        assertThat(detector.closeNanos(SECOND)).isEqualTo(millis(1000 + 7 * 1003));
    }
}
