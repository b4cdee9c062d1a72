package dev.rafthttp.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.testkit.LogLines;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RateLimitedLoggerTest {
    private final VirtualScheduler clock = new VirtualScheduler();
    private final RateLimitedLogger log = new RateLimitedLogger(RateLimitedLoggerTest.class, clock::nanoTime);

    @AutoClose
    private final LogLines lines = LogLines.of(RateLimitedLoggerTest.class);

    @Test
    void shouldSuppressLinesWithinInterval() {
        assertThat(log.warn("line {}", 1)).isTrue();
        clock.advance(Duration.ofMillis(4_999));
        assertThat(log.warn("line {}", 2)).isFalse();

        assertThat(lines.warnings()).containsExactly("line 1");
    }

    @Test
    void shouldStateSuppressedCountAfterInterval() {
        for (int repeats = 3; repeats > 0; repeats--) {
            for (int i = 0; i < repeats; i++) {
                log.warn("line");
            }
            clock.advance(Duration.ofSeconds(5));
        }

        assertThat(lines.warnings())
                .containsExactly("line", "line (2 similar messages suppressed)", "line (1 similar message suppressed)");
    }

    @Test
    void shouldLimitEachReasonSeparately() {
        List.of("a", "a", "b").forEach(reason -> log.forReason(reason).warn("{}", reason));

        assertThat(lines.warnings()).containsExactly("a", "b");
    }

    @Test
    void shouldShareOneLimitWhenReasonsAreTooMany() {
        for (int reason = 0; reason < 1000; reason++) {
            log.forReason(reason).warn("line");
        }

        assertThat(lines.warnings()).hasSize(65);
    }
}
