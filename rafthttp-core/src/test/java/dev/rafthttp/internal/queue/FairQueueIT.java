package dev.rafthttp.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Overloads the queue with thousands of groups. */
@Tag("simulation")
class FairQueueIT extends FairQueueFixture {
    /** In every round, the flooding groups enqueue more bytes than are dequeued. */
    @ParameterizedTest
    @CsvSource({"1, 1048576", "100, 100000", "100, 1048576", "5000, 2000", "5000, 65536", "5000, 1048576"})
    void shouldNotDropFromHealthyGroupWhenOthersFlood(int groups, int bytes) {
        int passed = 0;
        for (int round = 0; round < 8; round++) {
            LongStream.range(0, 10L * groups).forEach(i -> offer(1 + i % groups, bytes));
            offer(HEALTHY, MIB);
            passed += (int) (poll(3 * MIB).getOrDefault(HEALTHY, 0L) / MIB);
            nanos += Duration.ofMillis(50).toNanos();
        }
        passed += (int) envelopes(queue.drain()).stream()
                .filter(each -> each.group() == HEALTHY)
                .count();

        assertThat(dropped.stream().filter(each -> each.group() == HEALTHY).count())
                .isZero();
        assertThat(passed).isEqualTo(8);
    }

    /**
     * Each stalled group enqueues fewer bytes than the healthy group. Together, however, the stalled groups fill the
     * queue much faster than it is drained.
     */
    @ParameterizedTest
    @CsvSource({"8192, 300", "65536, 1500"})
    void shouldNotDropFromHealthyGroupWhenManySmallGroupsStall(int bytes, long roundMillis) {
        for (int round = 0; round < 8; round++) {
            LongStream.rangeClosed(1, 5000).forEach(group -> offer(group, bytes));
            offer(HEALTHY, MIB);
            // Simulate drops at the receiver.
            poll(4 * MIB).keySet().stream()
                    .filter(group -> group != HEALTHY)
                    .forEach(group -> queue.markStalled(new Flow.Key(2, group, true)));
            nanos += Duration.ofMillis(roundMillis).toNanos();

            assertThat(dropped.removeIf(each -> each.group() == HEALTHY))
                    .as("loss in round %d", round)
                    .isFalse();
            dropped.clear();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldKeepEachFlowInOrderAndAccountForEveryMessage(long seed) {
        Random random = new Random(seed);
        List<Envelope> left = new ArrayList<>();
        for (int step = 0; step < 60_000; step++) {
            // Use enough groups to overflow the queue's per-group history.
            offer(1 + random.nextInt(random.nextBoolean() ? 5 : 100_000), 1 << random.nextInt(18));
            nanos += random.nextInt(200_000);
            if (random.nextInt(3) == 0) {
                left.add(Objects.requireNonNull(queue.poll(Integer.MAX_VALUE, true))
                        .envelope());
            }
        }
        while (queue.messages() > 0) {
            left.add(Objects.requireNonNull(queue.poll(Integer.MAX_VALUE, true)).envelope());
        }

        Map<Long, Long> last = new HashMap<>();
        for (Envelope each : left) {
            assertThat(each.message().getIndex()).isGreaterThan(last.getOrDefault(each.group(), -1L));
            last.put(each.group(), each.message().getIndex());
        }
        left.addAll(dropped);
        assertThat(left.stream()
                        .mapToLong(each -> each.message().getIndex())
                        .sorted()
                        .toArray())
                .isEqualTo(LongStream.range(0, offered).toArray());
        assertThat(queue.bytes()).isZero();
        assertThat(queue.poll(Integer.MAX_VALUE, true)).isNull();
    }
}
