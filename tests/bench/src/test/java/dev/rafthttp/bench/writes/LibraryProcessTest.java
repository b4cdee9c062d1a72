package dev.rafthttp.bench.writes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Test;

class LibraryProcessTest {
    @Test
    void shouldKeepMeasuringWhenLeaderChanges() throws InterruptedException {
        AtomicInteger attempts = new AtomicInteger();
        ObjLongConsumer<byte[]> store = (value, number) -> {
            if (attempts.incrementAndGet() <= 3) {
                throw new IllegalStateException("no leader");
            }
        };

        Sample sample = LibraryProcess.measure(store, new byte[1], 1, 0);

        assertThat(sample.figures().get(Figure.WRITES)).isPositive();
    }
}
