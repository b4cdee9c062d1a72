package dev.rafthttp.resilience;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.TcpProxy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the round-trip measurement on a link whose delay changes. */
class RoundTripTest {
    // Uses short heartbeat intervals, so that the round-trip samples reflect a delay quickly.
    private final TestMember a =
            new TestMember(1, (lane, message) -> {}, config -> config.unreachableTimeout(Duration.ofMillis(150)));
    private final TestMember b = new TestMember(2, (lane, message) -> {});
    private final TcpProxy link = new TcpProxy(b.url());

    @AfterEach
    void close() {
        link.close();
        a.close();
        b.close();
    }

    @Test
    void shouldKeepMeasuringRoundTripsAfterRejectedMessage() {
        a.addPeer(b, link.url());
        b.addPeer(a, a.url());
        await().until(() -> a.isAttached(b.id(), Lane.MESSAGE));
        b.removedIds.add(new MemberId(9));

        // Retry in case the stream times out on a busy machine.
        await().until(() -> {
            a.transport().send(TestMember.message(MessageType.MsgProp, 9, 2, 1));
            return b.statusOf(a.id()).lanes().get(Lane.MESSAGE).dropped().containsKey(DropReason.FROM_REMOVED);
        });
        link.delay(Duration.ofMillis(100));
        await().until(() -> roundTrip().toMillis() >= 200);
        link.delay(Duration.ZERO);

        await().until(() -> roundTrip().toMillis() < 200);
    }

    private Duration roundTrip() {
        return Duration.ofNanos(a.statusOf(b.id()).lanes().get(Lane.MESSAGE).roundTripP50Nanos());
    }
}
