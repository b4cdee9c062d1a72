package dev.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AccessLimitsTest {
    @Test
    void shouldUseHalfOfFileDescriptorsWhenLimitIsLow() {
        assertThat(AccessLimits.of(400).connections()).isEqualTo(200);
        assertThat(AccessLimits.of(1 << 20).connections()).isEqualTo(4096);
        assertThat(AccessLimits.of(0).connections()).isEqualTo(16);
    }

    @Test
    void shouldReportAllValidationErrors() {
        assertThatThrownBy(() -> new AccessLimits(15, 7, Duration.ZERO, -1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("connections must be at least 16, but is 15;"
                        + " connections per member must be at least 8, but is 7;"
                        + " header timeout must be positive, but is PT0S;"
                        + " body bytes per second must not be negative, but is -1");
    }
}
