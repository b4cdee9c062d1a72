package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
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
    private final Map<Lane, List<Message>> received = new ConcurrentHashMap<>();
    private final List<Message> apps = new ArrayList<>();
    private final List<Message> heartbeats = new ArrayList<>();
    private final TestMember sender;
    private final TestMember receiver;
    final HttpProxy proxy;

    ProxyFixture(UnaryOperator<JettyRaftTransport.Builder> configured) throws IOException {
        sender = new TestMember(1, (lane, message) -> {}, configured);
        receiver = new TestMember(2, (lane, message) -> receivedOn(lane).add(message), configured);
        proxy = new HttpProxy(receiver.url(), HttpProxy.Chunked.PASSED);
    }

    @AfterEach
    void close() throws IOException {
        sender.close();
        receiver.close();
        proxy.close();
        log.close();
        outages.close();
    }

    private List<Message> receivedOn(Lane lane) {
        return received.computeIfAbsent(lane, any -> new CopyOnWriteArrayList<>());
    }

    void connect(HttpProxy.Chunked chunked) {
        proxy.chunked = chunked;
        receiver.addPeer(sender, sender.url());
        sender.addPeer(receiver, proxy.url());
    }

    private LaneStatus status(Lane lane) {
        return Objects.requireNonNull(sender.statusOf(receiver.id()).lanes().get(lane));
    }

    boolean areAttached(boolean batched) {
        return STREAMS.stream().map(this::status).allMatch(lane -> lane.attached() && lane.batched() == batched);
    }

    /** Sends a heartbeat and a MsgApp with an entry of the given size. */
    void send(int entryBytes) {
        long index = apps.size();
        byte[] data = new byte[entryBytes];
        new Random(index).nextBytes(data);
        Message app = TestMember.message(MessageType.MsgApp, 1, 2, index).toBuilder()
                .setLogTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(ByteString.copyFrom(data)))
                .build();
        Message heartbeat = TestMember.message(MessageType.MsgHeartbeat, 1, 2, index);
        apps.add(app);
        heartbeats.add(heartbeat);
        sender.transport().sendAll(Stream.of(app, heartbeat).map(Envelope::of).toList());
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
                                .isEqualTo(apps.size())));
        await().until(() -> STREAMS.stream().allMatch(lane -> receivedOn(lane).size() == apps.size()));
        assertThat(contents(receivedOn(Lane.MSGAPP))).isEqualTo(contents(apps));
        assertThat(contents(receivedOn(Lane.MESSAGE))).isEqualTo(contents(heartbeats));
        assertThat(sender.unreachableAtNanos).isEmpty();
    }

    private static List<String> contents(List<Message> messages) {
        return messages.stream()
                .map(message ->
                        message.getIndex() + " " + message.getEntriesList().hashCode())
                .toList();
    }

    /** Returns the logged warnings that report a detected proxy or a failed dial to the receiver. */
    List<String> warnings() {
        return Stream.concat(
                        log.warnings().stream(), outages.warnings().stream().filter(line -> line.endsWith("retrying")))
                .filter(line -> line.contains("peer 2 "))
                .toList();
    }
}
