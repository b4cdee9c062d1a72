package dev.rafthttp.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.memory.SnapshotMemory.Reservation;
import org.junit.jupiter.api.Test;

class SnapshotMemoryTest {
    private final SnapshotMemory memory = new SnapshotMemory(10);

    @Test
    void shouldGrantInOrderOfArrivalAndOversizedRequestAlone() {
        Reservation first = memory.reserve(6);
        Reservation oversized = memory.reserve(11);
        Reservation small = memory.reserve(1);
        assertThat(first.granted()).isCompleted();
        assertThat(oversized.granted()).isNotDone();
        assertThat(small.granted()).isNotDone();

        first.release();
        first.release();
        assertThat(oversized.granted()).isCompleted();
        assertThat(small.granted()).isNotDone();

        oversized.release();
        assertThat(small.granted()).isCompleted();
        assertThat(memory.reserve(9).granted()).isCompleted();
        assertThat(memory.reserve(1).granted()).isNotDone();
    }

    @Test
    void shouldGrantNextRequestWhenWaitingOneIsWithdrawn() {
        memory.reserve(6);
        Reservation withdrawn = memory.reserve(6);
        Reservation next = memory.reserve(4);

        withdrawn.release();

        assertThat(next.granted()).isCompleted();
        assertThat(memory.reserve(1).granted()).isNotDone();
    }

    @Test
    void shouldNotDelaySnapshotWithoutData() {
        memory.reserve(10);
        memory.reserve(1);

        assertThat(memory.reserve(0).granted()).isCompleted();
    }
}
