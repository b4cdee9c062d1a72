package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.internal.memory.MemoryBudget;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameLimitsTest {

    @Test
    void shouldDeriveDefaultFromMemoryBudget() {
        assertThat(FrameLimits.DEFAULT.maxFrameBytes())
                .isEqualTo(MemoryBudget.ofProcess().maxMessageBytes());
    }

    @ParameterizedTest
    @ValueSource(ints = {Integer.MIN_VALUE, -1, 0, (1 << 30) + 1, Integer.MAX_VALUE})
    void shouldRejectLimitWhenOutOfRange(int bytes) {
        assertThatThrownBy(() -> new FrameLimits(bytes))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("frame limit must be between 1 and 1073741824 bytes, but is " + bytes);
    }
}
