package dev.rafthttp.zstd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.MessageValues;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** A loopback transport that records received messages. */
final class Member implements RaftCallback, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    final MemberId id;
    final JettyRaftTransport transport;
    private final BlockingQueue<Message> received = new LinkedBlockingQueue<>();

    Member(long id, UnaryOperator<JettyRaftTransport.Builder> configured, Consumer<JettyRaftTransport> beforeStart) {
        this.id = new MemberId(id);
        // Use long timeouts, so that streams do not time out on a busy machine.
        transport = configured
                .apply(JettyRaftTransport.builder(this.id, new ClusterId(0xcafe))
                        .unreachableTimeout(Timeouts.LONG)
                        .listen("127.0.0.1", 0))
                .build(this);
        beforeStart.accept(transport);
        transport.start();
    }

    URI url() {
        return transport.urls().get(0);
    }

    /** Adds this member and {@code peer} as peers of each other, and waits for all four streams to open. */
    void connect(Member peer) {
        transport.addPeer(peer.id, List.of(peer.url()));
        peer.transport.addPeer(id, List.of(url()));
        awaitStreamsTo(peer);
        peer.awaitStreamsTo(this);
    }

    void awaitStreamsTo(Member peer) {
        await().pollInterval(Duration.ofMillis(2))
                .until(() -> lane(peer, Lane.MSGAPP).attached()
                        && lane(peer, Lane.MESSAGE).attached());
    }

    LaneStatus lane(Member peer, Lane lane) {
        PeerStatus status = transport.status().peers().stream()
                .filter(each -> each.id().equals(peer.id))
                .findFirst()
                .orElseThrow();
        return Objects.requireNonNull(status.lanes().get(lane));
    }

    /**
     * Creates a message with one entry. A MsgApp is sent on the msgapp lane, and a MsgProp is sent on the message lane.
     */
    Message message(Member peer, MessageType type, long index, ByteString data) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(id.value())
                .setTo(peer.id.value())
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(index)
                .setCommit(index)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(data))
                .build();
    }

    /**
     * Sends a message and asserts that it is the next message that the peer receives. Waiting for each delivery
     * prevents consecutive messages from being batched into one write.
     */
    void deliver(Member peer, Message message) throws InterruptedException {
        transport.send(message);
        Message arrived = peer.received.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(arrived != null && MessageValues.areEqual(message, arrived))
                .as("%s %d delivered unchanged", message.getType(), message.getIndex())
                .isTrue();
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        received.add(envelope.message());
        return ACCEPTED;
    }

    @Override
    public void close() {
        transport.close();
    }
}
