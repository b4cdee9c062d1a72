package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.AccessLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MinDataRateTest {
    private static final AccessLimits LIMITS = new AccessLimits(16, 8, Duration.ofSeconds(1), 100);

    private final AtomicLong nanos = new AtomicLong();
    private final MinDataRate pace = new MinDataRate(LIMITS, nanos::get);

    private void after(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }

    @Test
    void shouldRejectSlowBodyAfterGracePeriod() throws IOException {
        for (int i = 0; i < 10; i++) {
            after(1);
            pace.record(1);
        }
        after(1);

        assertThatThrownBy(() -> pace.record(1))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("11 bytes in 11 s")
                .hasMessageContaining("100 bytes per second");
    }

    @Test
    void shouldAcceptBodyAtMinimumRate() throws IOException {
        after(10);
        for (int i = 0; i < 1000; i++) {
            after(1);
            pace.record(100);
        }
    }

    @Test
    void shouldExcludeTimeWhileReaderIsPaused() throws IOException {
        for (int i = 0; i < 100; i++) {
            after(60);
            pace.resume();
            pace.record(1);
        }
    }
}
