package dev.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AccessLimitsTest {
    @Test
    void shouldLeaveHalfOfTheFilesToOthersWhenTheProcessMayOpenFew() {
        assertThat(AccessLimits.of(400).connections()).isEqualTo(200);
        assertThat(AccessLimits.of(1 << 20).connections()).isEqualTo(4096);
        assertThat(AccessLimits.of(0).connections()).isEqualTo(16);
    }

    @Test
    void shouldNameEveryError() {
        assertThatThrownBy(() -> new AccessLimits(15, 7, Duration.ZERO, -1, -1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("connections 15: expected at least 16; connections per member 7: expected at least 8;"
                        + " header timeout PT0S: expected more than 0; body bytes per second -1: expected at least 0;"
                        + " requests per second -1: expected at least 0");
    }
}
