package dev.rafthttp.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class YielderTest {
    @ParameterizedTest(name = "{0} pieces of {1} bytes: {2} yields")
    @CsvSource({"7, 131072, 0", "8, 131072, 1", "640, 16384, 10", "100000, 16383, 0", "3, 2147483647, 3"})
    void shouldYieldOncePerMebibyteWhenChunksAreLarge(int pieces, int bytes, int expected) {
        AtomicInteger yields = new AtomicInteger();
        Yielder yielder = new Yielder(yields::incrementAndGet);

        for (int i = 0; i < pieces; i++) {
            yielder.before(bytes);
        }

        assertThat(yields).hasValue(expected);
    }
}
