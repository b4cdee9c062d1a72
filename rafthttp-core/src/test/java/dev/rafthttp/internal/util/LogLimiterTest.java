package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.VirtualScheduler;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LogLimiterTest {
    private final VirtualScheduler clock = new VirtualScheduler();
    private final LogLimiter limiter = new LogLimiter(clock::nanoTime);

    @Test
    void shouldAllowFirstLine() {
        assertThat(limiter.acquire()).isZero();
    }

    @Test
    void shouldSuppressLinesWithinInterval() {
        limiter.acquire();
        clock.advance(Duration.ofMillis(4_999));

        assertThat(limiter.acquire()).isEqualTo(-1);
    }

    @Test
    void shouldReturnSuppressedCountAfterInterval() {
        limiter.acquire();
        limiter.acquire();
        limiter.acquire();
        clock.advance(Duration.ofSeconds(5));

        assertThat(limiter.acquire()).isEqualTo(2);
        assertThat(limiter.acquire()).isEqualTo(-1);
        clock.advance(Duration.ofSeconds(5));
        assertThat(limiter.acquire()).isEqualTo(1);
    }
}
