package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LongMapTest {
    @Test
    void shouldAgreeWithAHashMapWhenKeysComeAndGo() {
        Random random = new Random(1);
        LongMap<Integer> map = new LongMap<>();
        Map<Long, Integer> expected = new HashMap<>();
        for (int i = 0; i < 20_000; i++) {
            long key = (random.nextInt(200) - 100L) << (random.nextBoolean() ? 0 : 56);
            assertThat(map.get(key)).isEqualTo(expected.get(key));
            if (random.nextBoolean()) {
                map.put(key, i);
                expected.put(key, i);
            } else {
                assertThat(map.remove(key)).isEqualTo(expected.remove(key));
            }
        }
        assertThat(map.size()).isEqualTo(expected.size());
        assertThat(map.values()).containsExactlyInAnyOrderElementsOf(expected.values());
    }
}
