package dev.rafthttp.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.memory.DecoderMemory.Reservation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DecoderMemoryTest {
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(32 * MIB);
    private final List<String> woken = new ArrayList<>();

    private Reservation open(String name) {
        return budget.reserveForStream(StreamType.MSGAPP, () -> woken.add(name));
    }

    @Test
    void shouldGrantReleasedMemoryToLongestWaitingStream() {
        Reservation first = open("first");
        Reservation second = open("second");
        assertThat(first.tryReserve(8 * MIB, 0)).isTrue();
        assertThat(second.tryReserve(8 * MIB, 0)).isFalse();
        assertThat(open("third").tryReserve(8 * MIB, 0)).isFalse();
        assertThat(first.contendedBytes()).isGreaterThan(7 * MIB);

        first.release();

        assertThat(woken).containsExactly("second");
        assertThat(first.tryReserve(8 * MIB, 0)).isFalse();
        assertThat(second.tryReserve(8 * MIB, 0)).isTrue();
    }

    @Test
    void shouldNotStarveOtherStreamsWhenLargeMsgAppsWait() {
        for (int i = 0; i < 3; i++) {
            Reservation large = open("large");
            IntStream.range(16, 24).forEach(shift -> large.tryReserve(1 << shift, 0));
        }

        assertThat(open("small").tryReserve(100_000, 0)).isTrue();
        assertThat(budget.reserveForStream(StreamType.MESSAGE, () -> {}).tryReserve(16 * MIB, 0))
                .isTrue();
    }

    @Test
    void shouldGrantMemoryToOneStreamWhenBlockBuffersExhaustBudget() {
        budget.chargeBlockBuffer(budget.maxBytes());

        assertThat(open("privileged").tryReserve(8 * MIB, 0)).isTrue();
    }

    @Test
    void shouldWaitForMemoryOfMessageThatIsBeingDelivered() {
        Reservation delivering = open("delivering");
        Reservation next = budget.reserveForStream(StreamType.MESSAGE, () -> {});
        budget.charge(24 * MIB);
        assertThat(delivering.tryReserve(8 * MIB, 0)).isTrue();

        delivering.beginDelivery();
        assertThat(next.tryReserve(8 * MIB, 0)).isFalse();

        delivering.release();
        assertThat(next.tryReserve(8 * MIB, 0)).isTrue();
    }

    @Test
    void shouldKeepMemoryReservedForRetainedMessageAfterClose() {
        Reservation stream = open("stream");
        stream.tryReserve(8 * MIB, 0);
        stream.beginDelivery();
        assertThat(budget.usedBytes()).isZero();

        stream.retain();
        stream.close();
        assertThat(budget.usedBytes()).isGreaterThan(7 * MIB);

        stream.release();
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldNotDeadlockWhenReservationsGrowConcurrently(long seed) {
        Random random = new Random(seed);
        long largest = MessageSize.maxHeapBytes(budget.maxMessageBytes());
        Map<Reservation, Long> unfinished = new LinkedHashMap<>();
        for (int i = 0; i < 64; i++) {
            unfinished.put(budget.reserveForStream(StreamType.values()[i % 2], () -> {}), 0L);
        }

        while (!unfinished.isEmpty()) {
            boolean progress = false;
            for (Reservation stream : List.copyOf(unfinished.keySet())) {
                long next = Math.min(largest, unfinished.getOrDefault(stream, 0L) + (1L << (14 + random.nextInt(10))));
                if (stream.tryReserve(next, 0)) {
                    progress = true;
                    unfinished.put(stream, next);
                    assertThat(budget.usedBytes()).isLessThan(budget.maxBytes() / 7 * 8);
                    if (next == largest) {
                        unfinished.remove(stream);
                        stream.release();
                    }
                }
            }
            assertThat(progress).as("some stream can continue").isTrue();
        }

        assertThat(budget.usedBytes()).isZero();
    }
}
