package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the detection of a slow link and of its recovery. */
class SlowPeerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    // Uses short heartbeat intervals, so that the round-trip samples reflect a delay quickly.
    private final TestMember a = new TestMember(
            1,
            (lane, message) -> {},
            config -> config.unreachableTimeout(Duration.ofMillis(150)).slowDelay(Duration.ofMillis(200)));
    private final TestMember b = new TestMember(2, (lane, message) -> {});
    private final TcpLink link = new TcpLink(b.url());

    @AfterEach
    void close() {
        link.close();
        a.close();
        b.close();
    }

    @Test
    void shouldReportSlowPeerAndRecovery() {
        a.addPeer(b, link.url());
        b.addPeer(a, a.url());
        await().atMost(TIMEOUT)
                .until(() -> a.isAttached(b.id(), Lane.MSGAPP)
                        && a.statusOf(b.id()).link().isPresent());

        link.delay(Duration.ofMillis(150));
        await().atMost(TIMEOUT).untilAsserted(() -> {
            // Check only the latest notification, because a busy machine may cause a spurious notification before the
            // test adds the delay.
            assertThat(lastReport())
                    .hasValueSatisfying(report -> assertThat(report.slow()).isTrue());
            assertThat(a.statusOf(b.id()).link())
                    .hasValueSatisfying(status -> assertThat(status.delayNanos())
                            .isGreaterThan(Duration.ofMillis(300).toNanos()));
        });

        link.delay(Duration.ZERO);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(lastReport())
                        .hasValueSatisfying(report -> assertThat(report.slow()).isFalse()));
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
        await().until(() ->
                a.statusOf(b.id()).link().filter(status -> !status.slow()).isPresent());
    }

    private Duration roundTrip() {
        return Duration.ofNanos(a.statusOf(b.id()).lanes().get(Lane.MESSAGE).roundTripP50Nanos());
    }

    private Optional<LinkStatus> lastReport() {
        return a.slow.stream().reduce((earlier, later) -> later);
    }
}
