package dev.rafthttp.internal.snapshot.send;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.VirtualScheduler;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotRateLimiterTest {

    private final VirtualScheduler time = new VirtualScheduler();
    private final SnapshotRateLimiter limiter = new SnapshotRateLimiter(PeerFixture.config(config -> config), time);

    private void sendForever(long[] sent, int transfer) {
        SnapshotRateLimiter.Permit permit = limiter.reserve(BodyWriter.BUFFER_BYTES);
        assertThat(Duration.ofNanos(permit.delayNanos())).isLessThan(Duration.ofSeconds(4));
        time.schedule(
                () -> {
                    sent[transfer] += permit.bytes();
                    sendForever(sent, transfer);
                },
                permit.delayNanos());
    }

    @ParameterizedTest
    @CsvSource({"32768, 200", "1000000, 5", "100000000, 5"})
    void shouldLimitTotalRateWithoutStarvingAnyTransfer(long rate, int transfers) {
        limiter.setRate(rate);
        long[] sent = new long[transfers];

        IntStream.range(0, transfers).forEach(transfer -> sendForever(sent, transfer));
        time.advance(Duration.ofSeconds(10));

        assertThat(Arrays.stream(sent).sum() / 10.0 / rate).isBetween(0.97, 1.03);
        assertThat(Arrays.stream(sent).min().orElseThrow()).isGreaterThan(10 * rate / transfers / 2);
    }

    @Test
    void shouldLeaveNoBodySilentWhenThousandsShareLowestRate() {
        limiter.setRate(SnapshotRateLimiter.MIN_RATE);
        long[] sent = new long[5000];

        IntStream.range(0, sent.length).forEach(transfer -> sendForever(sent, transfer));
        time.advance(Duration.ofSeconds(60));

        assertThat(Arrays.stream(sent).sum() / 60.0 / SnapshotRateLimiter.MIN_RATE)
                .isBetween(0.95, 1.05);
        assertThat(Arrays.stream(sent).min().orElseThrow()).isPositive();
    }
}
