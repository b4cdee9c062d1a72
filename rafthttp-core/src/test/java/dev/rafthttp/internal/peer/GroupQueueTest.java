package dev.rafthttp.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class GroupQueueTest {
    private final GroupQueue queue = new GroupQueue(4096, 16 << 20);

    private static Envelope envelope(long group, int bytes) {
        return new Envelope(
                new MemberId(2),
                group,
                Message.newBuilder()
                        .setContext(ByteString.copyFrom(new byte[bytes]))
                        .build());
    }

    private Map<Long, Long> pollBytes(long bytes) {
        Queue<Envelope> polled = new ArrayDeque<>();
        queue.poll(polled, Integer.MAX_VALUE, bytes);
        Map<Long, Long> byGroup = new HashMap<>();
        polled.forEach(each -> byGroup.merge(each.group(), (long) each.message().getSerializedSize(), Long::sum));
        return byGroup;
    }

    private int flood(long group, int bytes) {
        Envelope envelope = envelope(group, bytes);
        int accepted = 0;
        while (queue.offer(envelope)) {
            accepted++;
        }
        return accepted;
    }

    @Test
    void shouldShareByBytesWhenMessagesDifferInSize() {
        flood(1, 100_000);
        flood(2, 4_000);

        assertThat(pollBytes(4_000_000).values())
                .hasSize(2)
                .allSatisfy(bytes -> assertThat(bytes).isBetween(1_800_000L, 2_200_000L));
    }

    @Test
    void shouldKeepSpaceForARoundOfHeartbeatsWhenGroupsFlood() {
        assertThat(flood(1, 1 << 20)).isEqualTo(7);
        flood(2, 1 << 20);

        assertThat(LongStream.range(3, 10_003).filter(group -> queue.offer(envelope(group, 20))))
                .hasSize(10_000);
    }

    @Test
    void shouldLimitTheMessagesOfOneGroup() {
        assertThat(flood(1, 1)).isEqualTo(4096);
    }

    @Test
    void shouldTakeAMessageThatIsLargerThanTheQueue() {
        assertThat(queue.offer(envelope(1, 17 << 20))).isTrue();
        assertThat(queue.offer(envelope(2, 20))).isTrue();
        assertThat(pollBytes(1)).containsOnlyKeys(2L);
        assertThat(pollBytes(1)).containsOnlyKeys(1L);
        assertThat(queue.bytes()).isZero();
    }

    @Test
    void shouldLeaveOutAGroupUntilItIsResumed() {
        queue.pause(Set.of(1L));
        queue.offer(envelope(1, 20));
        queue.offer(envelope(2, 20));

        assertThat(pollBytes(1000)).containsOnlyKeys(2L);
        assertThat(queue.messages()).isOne();
        queue.pause(Set.of());
        assertThat(pollBytes(1000)).containsOnlyKeys(1L);
    }
}
