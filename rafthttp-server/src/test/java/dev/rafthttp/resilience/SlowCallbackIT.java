package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.fixture.Backpressure;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.fixture.TestMember;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests backpressure that blocks the MsgApp lane for longer than the stream timeout. The other lane must keep
 * delivering messages.
 */
class SlowCallbackIT {
    /** Long enough to avoid spurious timeouts on a busy machine. */
    private static final Duration STREAM_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration BLOCKED = Duration.ofSeconds(4);
    private static final int DATA_BYTES = 16 << 10;
    private static final int MSG_APPS = 6_000;

    private final AtomicLong msgApps = new AtomicLong();
    private final AtomicLong heartbeats = new AtomicLong();
    private final Backpressure backpressure = new Backpressure(this::receive);

    @Test
    void shouldApplyBackpressureWithoutInboundDropsWhenRaftBlocks() {
        try (TestMember receiver = new TestMember(
                                2, config -> TestMember.productionTimers(config).streamTimeout(STREAM_TIMEOUT))
                        .onMessage(envelope -> backpressure.take(envelope.message()));
                TestMember sender = new TestMember(
                        1, config -> TestMember.productionTimers(config).streamTimeout(STREAM_TIMEOUT))) {
            backpressure.holdWhen(message -> message.getType() == MessageType.MsgApp);
            receiver.addPeer(sender, sender.url());
            sender.addPeer(receiver, receiver.url());
            sender.awaitStreamsTo(receiver);

            ByteString data = ByteString.copyFrom(new byte[DATA_BYTES]);
            for (long index = 1; index <= MSG_APPS; index++) {
                sender.transport().send(msgApp(index, data));
            }
            long start = System.nanoTime();
            AtomicLong sentHeartbeats = new AtomicLong();
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(50))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> {
                        LaneStatus lane = sender.lane(receiver, Lane.MSGAPP);
                        assertThat(lane.queuedMessages()).isLessThanOrEqualTo(4_096);

                        assertThat(lane.attached())
                                .as("stream attached during backpressure")
                                .isTrue();
                        // Each heartbeat arrives before the next is sent, although the MsgApp lane is blocked.
                        boolean arrived = heartbeats.get() == sentHeartbeats.get();
                        if (arrived) {
                            sentHeartbeats.incrementAndGet();
                            sender.transport().send(TestMember.message(MessageType.MsgHeartbeat, 1, 2, 0));
                        }
                        return arrived && System.nanoTime() - start > BLOCKED.toNanos();
                    });
            assertThat(msgApps).as("MsgApps processed during backpressure").hasValue(0);
            assertThat(heartbeats.get())
                    .as("heartbeats delivered during backpressure")
                    .isGreaterThan(5);

            backpressure.release();
            LaneStatus lane = sender.lane(receiver, Lane.MSGAPP);
            long dropped = lane.dropped().getOrDefault(DropReason.QUEUE_FULL, 0L);
            await().atMost(30, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(msgApps.get()).isEqualTo(MSG_APPS - dropped));
            assertThat(dropped).as("messages dropped by the full queue").isPositive();
            assertThat(sender.lane(receiver, Lane.MSGAPP).inDoubt()).isZero();
        }
    }

    private static Message msgApp(long index, ByteString data) {
        return TestMember.message(MessageType.MsgApp, 1, 2, index).toBuilder()
                .setLogTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(data))
                .build();
    }

    private void receive(Message message) {
        if (message.getType() == MessageType.MsgApp) {
            msgApps.incrementAndGet();
        } else {
            heartbeats.incrementAndGet();
        }
    }
}
