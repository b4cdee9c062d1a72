package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks delivery under load on the paths that the simulation replaces: servlets, posts and the callback executor. */
class DeliveryTest {
    private static final int MESSAGES = 1_000;

    @AutoClose
    private final MessageLoad load = new MessageLoad();

    @AutoClose("shutdown")
    private final ExecutorService raftThread = Executors.newSingleThreadExecutor();

    private TestMember receiver(boolean hasExecutor, UnaryOperator<JettyRaftTransport.Builder> options) {
        return new TestMember(2, builder -> options.apply(hasExecutor ? builder.callbackExecutor(raftThread) : builder))
                .onMessage(load);
    }

    @ParameterizedTest
    @CsvSource({"PUSH, false", "PUSH, true", "ETCD, false", "ETCD, true"})
    void shouldDeliverEveryMessageOnceAndInOrder(Dialect dialect, boolean hasExecutor) throws InterruptedException {
        try (TestMember receiver = receiver(hasExecutor, builder -> builder.peerDialect(dialect));
                TestMember sender = new TestMember(1, builder -> builder.peerDialect(dialect))) {
            sender.connect(receiver);

            load.sendSteadily(sender, receiver);
            awaitMore(MESSAGES);
            load.stop();

            awaitAll();
            load.assertIntactAndInOrder();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverEveryPostOnce(boolean hasExecutor) {
        // The receiver uses the push dialect, so it never requests the streams that the sender waits for.
        try (TestMember receiver = receiver(hasExecutor, builder -> builder);
                TestMember sender = new TestMember(1, builder -> builder.peerDialect(Dialect.ETCD))) {
            receiver.addPeer(sender, sender.url());
            sender.addPeer(receiver, receiver.url());

            // Each round fits in the pipeline's queue.
            for (int round = 0; round < 5; round++) {
                for (MessageType type : List.of(MessageType.MsgApp, MessageType.MsgProp, MessageType.MsgVote)) {
                    for (int i = 0; i < 5; i++) {
                        load.send(sender, receiver, type, ByteString.copyFromUtf8("data " + i));
                    }
                }
                awaitAll();
            }

            await().untilAsserted(() ->
                    assertThat(sender.lane(receiver, Lane.PIPELINE).delivered()).isEqualTo(load.sent()));
            load.assertIntact();
        }
    }

    @Test
    void shouldLoseNothingWhenStreamsAreRenewed() throws InterruptedException {
        try (TestMember receiver = receiver(true, builder -> builder);
                TestMember sender = new TestMember(1, builder -> builder.proxiedStreamAge(Duration.ofSeconds(1)));
                HttpProxy proxy = new HttpProxy(receiver.url(), HttpProxy.Chunked.PASSED)) {
            receiver.addPeer(sender, sender.url());
            sender.addPeer(receiver, proxy.url());
            sender.awaitStreamsTo(receiver);

            load.sendSteadily(sender, receiver);
            await().until(() -> proxy.endedStreams.get() >= 2);
            awaitMore(MESSAGES);
            load.stop();

            awaitAll();
            load.assertIntactAndInOrder();
            assertThat(sender.unreachableAtNanos).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAccountForEveryMessageWhenConnectionsAreCut(boolean hasExecutor) throws InterruptedException {
        try (TestMember receiver = receiver(hasExecutor, builder -> builder);
                TestMember sender = new TestMember(1, builder -> builder);
                TcpProxy proxy = new TcpProxy(receiver.url())) {
            receiver.addPeer(sender, sender.url());
            sender.addPeer(receiver, proxy.url());
            sender.awaitStreamsTo(receiver);

            load.every(Duration.ofMillis(1), () -> {
                load.send(sender, receiver, MessageType.MsgApp, ByteString.EMPTY);
                load.send(sender, receiver, MessageType.MsgHeartbeat, ByteString.EMPTY);
            });
            for (int cut = 0; cut < 3; cut++) {
                awaitMore(MESSAGES / 10);
                proxy.cut();
            }
            awaitMore(MESSAGES / 10);
            load.stop();

            await().untilAsserted(() -> {
                Collection<LaneStatus> lanes =
                        sender.statusOf(receiver.id()).lanes().values();
                long delivered = lanes.stream().mapToLong(LaneStatus::delivered).sum();
                long inDoubt = lanes.stream().mapToLong(LaneStatus::inDoubt).sum();
                long dropped = lanes.stream()
                        .flatMap(lane -> lane.dropped().values().stream())
                        .reduce(0L, Long::sum);
                assertThat(delivered + inDoubt + dropped).as("%s", lanes).isEqualTo(load.sent());
                assertThat(load.received()).as("%s", lanes).isBetween(delivered, delivered + inDoubt);
            });
            load.assertIntactAndInOrder();
        }
    }

    private void awaitMore(int messages) {
        long total = load.received() + messages;
        await().until(() -> load.received() >= total);
    }

    private void awaitAll() {
        await().untilAsserted(() -> assertThat(load.missing()).as("%s", load).isZero());
    }
}
