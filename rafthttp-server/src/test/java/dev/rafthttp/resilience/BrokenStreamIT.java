package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Repeatedly drops connections while messages flow on both lanes. */
@Tag("network")
class BrokenStreamIT {
    private static final long SEED = 20261124;
    private static final int CUTS = 200;

    /**
     * The number of disconnects to test in etcd's dialect. It is lower than for the push dialect because each redial
     * takes 100 ms instead of 50 ms.
     */
    private static final int ETCD_CUTS = 60;

    private static final int MAX_MESSAGES_A_CUT = 3_000;
    private static final long SENDER = 1;
    private static final long RECEIVER = 2;

    private static final int DATA_BYTES = 128;

    @AutoClose
    private final MessageLoad load = new MessageLoad();

    private final AtomicLong lastReceivedNanos = new AtomicLong();

    @ParameterizedTest
    @EnumSource
    void shouldPreserveOrderAndAccountingWhenConnectionsDrop(Dialect dialect) throws InterruptedException {
        Random random = new Random(SEED);
        boolean isPush = dialect == Dialect.PUSH;
        int cuts = isPush ? CUTS : ETCD_CUTS;
        try (TestMember receiver = new TestMember(
                        RECEIVER,
                        this::receive,
                        builder -> TestMember.productionTimers(builder).peerDialect(dialect));
                TestMember sender = new TestMember(
                        SENDER,
                        (lane, message) -> {},
                        builder -> TestMember.productionTimers(builder).peerDialect(dialect));
                // Place the TCP proxy in front of the member that accepts the streams.
                TcpProxy link = new TcpProxy(isPush ? receiver.url() : sender.url())) {
            receiver.addPeer(sender, isPush ? sender.url() : link.url());
            sender.addPeer(receiver, isPush ? link.url() : receiver.url());
            sender.awaitStreamsTo(receiver);

            produce(sender, receiver);
            List<Long> pausesNanos = new ArrayList<>();
            for (int cut = 0; cut < cuts; cut++) {
                long until = load.received() + 1 + random.nextInt(MAX_MESSAGES_A_CUT);
                awaitReceived(until);
                long cutNanos = System.nanoTime();
                link.cut();
                // Messages that were already buffered arrive immediately, so wait for a later message to measure the
                // outage.
                await().pollInterval(1, TimeUnit.MILLISECONDS)
                        .atMost(30, TimeUnit.SECONDS)
                        .until(() -> lastReceivedNanos.get() - cutNanos > TimeUnit.MILLISECONDS.toNanos(20));
                pausesNanos.add(lastReceivedNanos.get() - cutNanos);
            }
            load.stop();
            await().atMost(30, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(inFlight(sender, receiver, load.sent()))
                            .as(() -> "in flight, of " + load.sent() + ": "
                                    + sender.statusOf(receiver.id()).lanes())
                            .isZero());

            Collections.sort(pausesNanos);
            System.out.printf(
                    "%s dialect, %d cuts, seed %d: %d messages sent, %d received, %s; traffic back after median"
                            + " %d ms, longest %d ms%n",
                    dialect.label(),
                    cuts,
                    SEED,
                    load.sent(),
                    load.received(),
                    account(sender, receiver),
                    TimeUnit.NANOSECONDS.toMillis(pausesNanos.get(cuts / 2)),
                    TimeUnit.NANOSECONDS.toMillis(pausesNanos.get(cuts - 1)));
            load.assertIntactAndInOrder();
            Account account = account(sender, receiver);
            assertThat(account.inDoubt + account.dropped)
                    .as("messages lost to dropped connections")
                    .isPositive();
            assertThat(account.carried + account.inDoubt + account.dropped).isEqualTo(load.sent());
            await().untilAsserted(() -> assertThat(load.received())
                    .isBetween(isPush ? account.carried : cuts, account.carried + account.inDoubt));
        }
    }

    private void awaitReceived(long count) {
        await().pollInterval(1, TimeUnit.MILLISECONDS)
                .atMost(30, TimeUnit.SECONDS)
                .until(() -> load.received() >= count);
    }

    /** Sends MsgApp and MsgHeartbeatResp messages alternately, each with other data than its neighbors. */
    private void produce(TestMember sender, TestMember receiver) {
        byte[] bytes = new byte[1 << 16];
        new Random(SEED).nextBytes(bytes);
        ByteString data = ByteString.copyFrom(bytes);
        load.every(Duration.ofMillis(1), () -> {
            for (int i = 0; i < 64; i++) {
                int start = (int) (load.sent() % (bytes.length - DATA_BYTES));
                MessageType type = i % 2 == 0 ? MessageType.MsgApp : MessageType.MsgHeartbeatResp;
                load.send(sender, receiver, type, data.substring(start, start + DATA_BYTES));
            }
        });
    }

    private void receive(Lane lane, Message message) {
        load.process(lane, message);
        lastReceivedNanos.set(System.nanoTime());
    }

    /**
     * The sender's message counts.
     *
     * @param carried the number of messages that were delivered or, in etcd's dialect, written to a stream
     */
    private record Account(long carried, long inDoubt, long dropped) {}

    private static Account account(TestMember sender, TestMember receiver) {
        boolean isPush = sender.statusOf(receiver.id()).dialect() == Dialect.PUSH;
        long carried = 0;
        long inDoubt = 0;
        long dropped = 0;
        for (Map.Entry<Lane, PeerStatus.LaneStatus> each :
                sender.statusOf(receiver.id()).lanes().entrySet()) {
            PeerStatus.LaneStatus lane = each.getValue();
            carried += isPush || each.getKey() == Lane.PIPELINE ? lane.delivered() : lane.sent() - lane.inDoubt();
            inDoubt += lane.inDoubt();
            dropped +=
                    lane.dropped().values().stream().mapToLong(Long::longValue).sum();
        }
        return new Account(carried, inDoubt, dropped);
    }

    private static long inFlight(TestMember sender, TestMember receiver, long sent) {
        Account account = account(sender, receiver);
        return sent - account.carried - account.inDoubt - account.dropped;
    }
}
