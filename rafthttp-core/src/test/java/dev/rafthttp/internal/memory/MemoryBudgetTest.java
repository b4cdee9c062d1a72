package dev.rafthttp.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests send queues that share one memory budget, in virtual time. */
class MemoryBudgetTest {
    private static final int MIB = 1 << 20;
    private static final ByteString DATA = ByteString.copyFrom(new byte[32 * MIB]);

    private final MemoryBudget budget = new MemoryBudget(128 * MIB);
    private long nanos;

    /** A send queue and its writer. */
    private final class Receiver {
        private final List<DropReason> drops = new ArrayList<>();
        private final MessageQueue queue =
                new MessageQueue(budget, 4096, () -> nanos, (envelope, reason) -> drops.add(reason));
        private MessageQueue.@Nullable Dequeued writing;
        private int aborts;

        Receiver() {
            budget.peerAdded();
        }

        boolean send(MessageType type, int bytes) {
            Message message = Message.newBuilder()
                    .setType(type)
                    .setContext(DATA.substring(0, bytes))
                    .build();
            boolean isQueued =
                    queue.offer(new QueuedMessage(new Envelope(new MemberId(1), Envelope.NO_GROUP, message)));
            if (writing == null) {
                writing = queue.poll(0, true, cause -> aborts++);
            }
            assertThat(budget.usedBytes()).isLessThan(budget.maxBytes() + MIB);
            return isQueued;
        }

        boolean send(int bytes) {
            return send(MessageType.MsgApp, bytes);
        }

        void fill(int bytes) {
            while (drops.isEmpty()) {
                send(bytes);
            }
        }

        void drain() {
            for (; writing != null; writing = queue.poll(0, true, null)) {
                writing.release();
            }
        }
    }

    private List<Receiver> receivers(int count) {
        return Stream.generate(Receiver::new).limit(count).toList();
    }

    private void stall() {
        nanos += TimeUnit.SECONDS.toNanos(5);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, MIB, 24 * MIB})
    void shouldNotDropMessagesToHealthyPeerWhenOthersStall(int bytes) {
        List<Receiver> stalled = receivers(256);
        Receiver healthy = new Receiver();

        for (int round = 0; round < 80; round++) {
            stalled.forEach(each -> each.send(bytes));
            stall();
            for (int i = 0; i < 2; i++) {
                healthy.send(bytes);
            }
            healthy.drain();
        }

        assertThat(healthy.drops).isEmpty();
        assertThat(healthy.aborts).isZero();
        assertThat(stalled.stream().flatMap(each -> each.drops.stream())).containsOnly(DropReason.MEMORY_LIMIT);
    }

    @Test
    void shouldDropFromLargestQueueWhenNoReceiverIsStalled() {
        Receiver large = new Receiver();
        Receiver small = new Receiver();
        large.fill(MIB);

        IntStream.range(0, 50).forEach(i -> small.send(MIB));

        assertThat(small.drops).isEmpty();
        assertThat(large.drops).hasSizeGreaterThanOrEqualTo(50);
        assertThat(large.aborts).isZero();
    }

    @Test
    void shouldDropFromStalledQueueFirst() {
        Receiver stalled = new Receiver();
        IntStream.range(0, 30).forEach(i -> stalled.send(MIB));
        stall();
        Receiver healthy = new Receiver();

        IntStream.range(0, 120).forEach(i -> healthy.send(MIB));

        assertThat(healthy.drops).isEmpty();
    }

    @Test
    void shouldAbortLongestStalledWriteFirst() {
        List<Receiver> frozen = receivers(4);
        frozen.forEach(receiver -> receiver.send(20 * MIB));
        nanos += 5_000_000_000L;
        Receiver paused = new Receiver();
        paused.send(21 * MIB);
        nanos += 300_000_000L;

        assertThat(new Receiver().send(30 * MIB)).isTrue();

        assertThat(paused.aborts).isZero();
        assertThat(frozen).filteredOn(receiver -> receiver.aborts > 0).hasSize(1);
    }

    @Test
    void shouldNotAbortLargeWritesAfterBriefPause() {
        List<Receiver> paused = receivers(5);
        paused.forEach(receiver -> receiver.send(20 * MIB));
        nanos += TimeUnit.SECONDS.toNanos(1);

        new Receiver().send(30 * MIB);

        assertThat(paused).allMatch(receiver -> receiver.aborts == 0);
    }

    @Test
    void shouldNotAbortSmallStalledWrite() {
        Receiver stalled = new Receiver();
        stalled.send(MIB);
        stall();

        new Receiver().fill(MIB);

        assertThat(stalled.aborts).isZero();
    }

    @Test
    void shouldLeaveRoomForSmallMessagesWhenLargeWritesAreSlow() {
        receivers(20).forEach(slow -> slow.send(16 * MIB - 1024));

        assertThat(new Receiver().send(4 * MIB)).isTrue();
    }

    @Test
    void shouldKeepHeartbeatsWhenBudgetIsExhausted() {
        Receiver receiver = new Receiver();
        receiver.send(1);
        budget.charge(budget.maxBytes());
        stall();

        IntStream.range(0, 100).forEach(i -> receiver.send(MessageType.MsgHeartbeat, 0));

        assertThat(receiver.drops).isEmpty();
        assertThat(receiver.send(1)).isFalse();
        assertThat(receiver.queue.messages()).isEqualTo(100);
    }

    @Test
    void shouldReclaimQueueMemoryForInboundMessages() {
        new Receiver().fill(MIB);

        budget.requests().open().reserve(16 * MIB);

        assertThat(budget.reserveForStream(StreamType.MSGAPP, () -> {}).tryReserve(64 * MIB, 0))
                .isTrue();
    }

    @Test
    void shouldReleaseAllMemoryWhenQueuesAreDrainedOrClosed() {
        List<Receiver> receivers = receivers(10);
        receivers.forEach(each -> each.fill(24 * MIB));
        stall();
        receivers.get(9).send(24 * MIB);

        receivers.subList(0, 5).forEach(each -> each.queue.close(null));
        receivers.forEach(Receiver::drain);

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldMeasureDurationOfMemoryPressure() {
        Pressure pressure = new Pressure();
        LongStream.rangeClosed(10, 14).map(TimeUnit.SECONDS::toNanos).forEach(pressure::record);

        assertThat(pressure.duration(TimeUnit.SECONDS.toNanos(15))).hasSeconds(4);
        assertThat(pressure.duration(TimeUnit.SECONDS.toNanos(20))).isZero();
    }
}
