package dev.rafthttp.internal.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuffersTest {
    @Test
    void shouldGrowToFullSizeFromAtMostHalf() {
        for (int length : new int[] {1, 65_536, 65_537, 131_073, (16 << 20) + 1, Integer.MAX_VALUE}) {
            for (int capacity = 0; capacity < length; ) {
                assertThat(capacity).isLessThanOrEqualTo(length / 2);
                int next = Buffers.grownCapacity(capacity + 1, 65_536, length);
                assertThat(next).isBetween(capacity + 1, length);
                capacity = next;
            }
        }
    }

    private static final int PART = 128 << 10;

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 1", "131072, 1", "131073, 2", "393216, 3"})
    void shouldSplitRemainingBytesIntoBoundedParts(int size, int count) {
        byte[] bytes = new byte[size + 10];
        new Random(1).nextBytes(bytes);
        ByteBuffer whole = ByteBuffer.wrap(bytes, 7, size);

        ByteBuffer[] parts = Buffers.split(whole);

        assertThat(parts).hasSize(count).allMatch(part -> part.remaining() <= PART);
        ByteBuffer joined = ByteBuffer.allocate(size);
        for (ByteBuffer part : parts) {
            joined.put(part);
        }
        assertThat(joined.flip()).isEqualTo(whole);
    }
}
