package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/** Two members, with the sender connected to the receiver through a proxy. */
abstract class ProxyFixture {
    static final Duration TIMEOUT = Duration.ofMinutes(1);
    static final List<Lane> STREAMS = List.of(Lane.MSGAPP, Lane.MESSAGE);

    final LogLines log = LogLines.named("dev.rafthttp.internal.peer.dial.StreamDialer");
    private final LogLines outages = LogLines.named("dev.rafthttp.internal.health.OutageLog");
    private final MessageLoad load = new MessageLoad();
    private final TestMember sender;
    private final TestMember receiver;
    final HttpProxy proxy;

    ProxyFixture(UnaryOperator<JettyRaftTransport.Builder> configured) throws IOException {
        sender = new TestMember(1, configured);
        receiver = new TestMember(2, load::process, configured);
        proxy = new HttpProxy(receiver.url(), HttpProxy.Chunked.PASSED);
    }

    @AfterEach
    void close() throws IOException {
        load.close();
        sender.close();
        receiver.close();
        proxy.close();
        log.close();
        outages.close();
    }

    void connect(HttpProxy.Chunked chunked) {
        proxy.chunked = chunked;
        receiver.addPeer(sender, sender.url());
        sender.addPeer(receiver, proxy.url());
    }

    private LaneStatus status(Lane lane) {
        return sender.lane(receiver, lane);
    }

    boolean areAttached(boolean batched) {
        return STREAMS.stream().map(this::status).allMatch(lane -> lane.attached() && lane.batched() == batched);
    }

    /** Sends a heartbeat and a MsgApp with an entry of the given size. */
    void send(int entryBytes) {
        byte[] data = new byte[entryBytes];
        new Random(load.sent()).nextBytes(data);
        sender.transport()
                .sendAll(List.of(
                        load.next(
                                sender.id(),
                                receiver.id(),
                                Envelope.NO_GROUP,
                                MessageType.MsgApp,
                                ByteString.copyFrom(data)),
                        load.next(
                                sender.id(),
                                receiver.id(),
                                Envelope.NO_GROUP,
                                MessageType.MsgHeartbeat,
                                ByteString.EMPTY)));
    }

    void sendUntil(BooleanSupplier condition) {
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(10))
                .until(() -> {
                    send(100);
                    return condition.getAsBoolean();
                });
    }

    void assertNothingLost() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(STREAMS)
                        .allSatisfy(lane -> assertThat(status(lane).delivered())
                                .as("%s", status(lane))
                                .isEqualTo(load.sent() / STREAMS.size())));
        await().until(() -> load.missing() == 0);
        load.assertIntactAndInOrder();
        load.assertOnStreams();
        assertThat(sender.unreachableAtNanos).isEmpty();
        assertThat(sender.downAtNanos).isEmpty();
    }

    /** Returns the logged warnings that report a detected proxy or a failed dial to the receiver. */
    List<String> warnings() {
        return Stream.concat(
                        log.warnings().stream(), outages.warnings().stream().filter(line -> line.endsWith("retrying")))
                .filter(line -> line.contains("peer 2 "))
                .toList();
    }
}
