package dev.rafthttp.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FairQueueTest {
    private static final int MIB = 1 << 20;
    private static final int MAX_BYTES = 8 * MIB;
    private static final long HEALTHY = 1_000_000;
    private static final ByteString DATA = ByteString.copyFrom(new byte[MAX_BYTES + MIB]);

    private long nanos;
    private long offered;
    private final FairQueue queue = new FairQueue(() -> nanos);
    private final List<Envelope> dropped = new ArrayList<>();

    private Envelope envelope(long group, MessageType type, int bytes) {
        Message.Builder message = Message.newBuilder().setType(type).setIndex(offered++);
        return new Envelope(
                new MemberId(2),
                group,
                message.setContext(DATA.substring(0, bytes)).build());
    }

    private boolean offer(long group, MessageType type, int bytes) {
        Envelope envelope = envelope(group, type, bytes);
        List<Envelope> lost = List.of(envelope);
        if (queue.offer(new QueuedMessage(envelope), 4096)) {
            long excess = queue.bytes() - MAX_BYTES;
            lost = excess > 0 ? envelopes(queue.drop(Math.max(excess, MAX_BYTES / 16), 0)) : List.of();
        }
        dropped.addAll(lost);
        assertThat(queue.bytes()).isLessThanOrEqualTo(MAX_BYTES);
        return lost.stream()
                .noneMatch(
                        each -> each.message().getIndex() == envelope.message().getIndex());
    }

    private static List<Envelope> envelopes(List<QueuedMessage> messages) {
        return messages.stream().map(QueuedMessage::envelope).toList();
    }

    private boolean offer(long group, int bytes) {
        return offer(group, MessageType.MsgApp, bytes);
    }

    private int flood(long group, int bytes) {
        int accepted = 0;
        while (offer(group, bytes)) {
            accepted++;
        }
        return accepted;
    }

    /** Dequeues about {@code bytes} bytes and returns the number of bytes dequeued for each group. */
    private Map<Long, Long> poll(long bytes) {
        Map<Long, Long> byGroup = new HashMap<>();
        for (long left = bytes; left > 0 && queue.messages() > 0; ) {
            Envelope next =
                    Objects.requireNonNull(queue.poll(Integer.MAX_VALUE, true)).envelope();
            byGroup.merge(next.group(), (long) next.message().getSerializedSize(), Long::sum);
            left -= next.message().getSerializedSize();
        }
        return byGroup;
    }

    @Test
    void shouldShareBandwidthEquallyWhenMessageSizesDiffer() {
        LongStream.range(0, 30).forEach(i -> offer(1, 100_000));
        LongStream.range(0, 750).forEach(i -> offer(2, 4_000));

        assertThat(poll(4_000_000).values())
                .hasSize(2)
                .allSatisfy(bytes -> assertThat(bytes).isBetween(1_800_000L, 2_200_000L));
    }

    @Test
    void shouldNotQueueHeartbeatBehindBulkData() {
        LongStream.rangeClosed(1, 100).forEach(group -> offer(group, 50_000));
        poll(1);

        offer(HEALTHY, MessageType.MsgHeartbeat, 0);

        assertThat(poll(1)).containsOnlyKeys(HEALTHY);
    }

    @Test
    void shouldAcceptVotesWhenOtherGroupsFloodQueue() {
        flood(1, MIB);
        flood(2, MIB);
        flood(3, MIB);

        LongStream.range(4, 10_004).forEach(group -> offer(group, MessageType.MsgVote, 20));

        assertThat(dropped).extracting(Envelope::group).containsOnly(1L, 2L, 3L);
    }

    @Test
    void shouldLimitMessagesPerFlow() {
        assertThat(flood(1, 1)).isEqualTo(4096);
        assertThat(offer(1, MessageType.MsgHeartbeat, 1)).isTrue();
    }

    @Test
    void shouldDropNewestMessageOfLargestBacklogWhenFull() {
        offer(5, 1000);
        offer(5, 1000);
        LongStream.range(0, 39).forEach(i -> offer(1, 100_000));
        LongStream.range(0, 44).forEach(i -> offer(2 + i % 2, 100_000));
        assertThat(dropped).isEmpty();

        assertThat(offer(4, 100_000)).isTrue();

        assertThat(dropped).extracting(Envelope::group).containsOnly(1L);
        assertThat(dropped.get(0).message().getIndex()).isEqualTo(40);
    }

    @Test
    void shouldDropFromOldBacklogsFirst() {
        LongStream.range(0, 10_000).forEach(i -> offer(1 + i / 2, 500));
        nanos += Duration.ofSeconds(2).toNanos();

        LongStream.range(0, 3).forEach(i -> offer(HEALTHY, MIB));

        assertThat(dropped).extracting(Envelope::group).isNotEmpty().doesNotContain(HEALTHY);
    }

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

    @Test
    void shouldNotDropLargeMessageQueuedBehindSmallOnes() {
        LongStream.rangeClosed(1, 100).forEach(group -> offer(group, 50_000));
        offer(HEALTHY, MIB);
        for (long group = 101; group <= 300; group++) {
            nanos += 100_000;
            offer(group, 50_000);
        }

        assertThat(dropped).extracting(Envelope::group).isNotEmpty().doesNotContain(HEALTHY);
    }

    @Test
    void shouldRestoreBandwidthShareAfterDropsStop() {
        flood(1, 1_000);
        poll(Long.MAX_VALUE);
        LongStream.range(0, 600).forEach(i -> offer(1 + i % 2, 10_000));
        assertThat(poll(900_000).get(1L)).isBetween(80_000L, 130_000L);

        nanos += Duration.ofSeconds(2).toNanos();
        offer(1, 10_000);

        assertThat(poll(2_000_000).get(1L)).isBetween(900_000L, 1_100_000L);
    }

    @Test
    void shouldAcceptMessagesAgainAfterGroupStopsFlooding() {
        flood(HEALTHY, MIB);
        poll(Long.MAX_VALUE);
        boolean isAdmitted = false;

        for (int probe = 0; probe < 15; probe++) {
            LongStream.range(0, 1500).forEach(i -> offer(1 + i % 100, 100_000));
            isAdmitted = offer(HEALTHY, MIB);
            poll(2 * MIB);
            nanos += Duration.ofMillis(100).toNanos();
        }

        assertThat(isAdmitted).isTrue();
    }

    @Test
    void shouldDeprioritizeStalledGroups() {
        LongStream.rangeClosed(1, 5000).forEach(group -> offer(group, 1000));
        offer(HEALTHY, MIB);

        LongStream.rangeClosed(1, 5000).forEach(group -> queue.markStalled(new Flow.Key(2, group, true)));

        assertThat(poll(10_000)).containsKey(HEALTHY);
    }

    @Test
    void shouldPrioritizeOverloadedGroupOverStalledGroups() {
        LongStream.range(0, 400).forEach(i -> offer(1 + i % 100, 10_000));
        LongStream.rangeClosed(1, 100).forEach(group -> queue.markStalled(new Flow.Key(2, group, true)));
        flood(HEALTHY, 500);

        assertThat(poll(2 * MIB).get(HEALTHY)).isGreaterThan(3L * MIB / 2);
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
