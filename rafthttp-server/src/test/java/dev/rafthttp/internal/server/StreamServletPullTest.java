package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.fixture.StreamBodies;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.internal.server.DialingPeer.ResponseHeaders;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.component.LifeCycle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests outbound streams in etcd's dialect. */
class StreamServletPullTest {
    private ReceivingMember member = member(builder -> builder.serverVersion(new ServerVersion(3, 4, 23)));

    private static ReceivingMember member(UnaryOperator<TestConfig> configured) {
        return new ReceivingMember(ReceivingMember.ID, ReceivingMember.PEER, Dialect.ETCD, RelayHooks.NONE, configured);
    }

    private void restart(UnaryOperator<TestConfig> configured) {
        member.close();
        member = member(configured);
    }

    @AfterEach
    void close() {
        member.close();
    }

    private Peer peer() {
        return Objects.requireNonNull(member.peers.get(ReceivingMember.PEER));
    }

    private LaneStatus status(Lane lane) {
        return Objects.requireNonNull(peer().status().lanes().get(lane));
    }

    private void awaitAttached(StreamType type) {
        await().until(() -> status(type.lane()).attached());
    }

    private static Message heartbeat(long commit) {
        return message(MessageType.MsgHeartbeat).setCommit(commit).build();
    }

    private static Message app(long index, int dataBytes) {
        return message(MessageType.MsgApp)
                .setIndex(index)
                .setLogTerm(1)
                .addEntries(Entry.newBuilder()
                        .setTerm(1)
                        .setIndex(index + 1)
                        .setData(ByteString.copyFrom(new byte[dataBytes])))
                .build();
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(ReceivingMember.ID.value())
                .setTo(ReceivingMember.PEER.value())
                .setTerm(1);
    }

    /** Encodes messages for the message stream. */
    private static byte[] frames(List<Message> messages) {
        FrameBuffer buffer = new FrameBuffer();
        messages.forEach(each -> new MessageEncoder().encode(each, buffer));
        return StreamBodies.bytes(buffer);
    }

    private static byte[] frames(Message... messages) {
        return frames(List.of(messages));
    }

    /** etcd 3.4.23 responds with the same headers, plus a {@code Date} header. */
    @ParameterizedTest
    @EnumSource
    void shouldSendEtcdHeadersImmediately(StreamType type) throws Exception {
        try (DialingPeer reader = new DialingPeer(member.url())) {
            reader.send(Request.pull(type).bytes());

            assertThat(reader.readHeaders())
                    .isEqualTo(new ResponseHeaders(
                            200,
                            Map.of(
                                    "x-server-version",
                                    "3.4.23",
                                    "x-etcd-cluster-id",
                                    "cafe",
                                    "x-accel-buffering",
                                    "no",
                                    "transfer-encoding",
                                    "chunked")));
        }
    }

    static Stream<GoldenStream> ofMsgApps() {
        return GoldenStream.all()
                .filter(golden -> golden.lane() == Lane.MSGAPP && !golden.name().endsWith("heartbeats"));
    }

    @ParameterizedTest
    @MethodSource("ofMsgApps")
    void shouldMatchEtcdBytesOnMsgAppStream(GoldenStream golden) throws Exception {
        MemberId reader = new MemberId(GoldenStream.READER);
        MemberId writer = new MemberId(GoldenStream.WRITER);
        try (ReceivingMember asEtcd =
                        new ReceivingMember(writer, reader, Dialect.ETCD, RelayHooks.NONE, builder -> builder);
                DialingPeer peer = new DialingPeer(asEtcd.url())) {
            peer.send(Request.pull("/raft/stream/msgapp/" + reader)
                    .with("X-Raft-To", writer.toString())
                    .bytes());
            assertThat(peer.readHeaders().status()).isEqualTo(200);
            Peer to = Objects.requireNonNull(asEtcd.peers.get(reader));
            await().until(() ->
                    Objects.requireNonNull(to.status().lanes().get(Lane.MSGAPP)).attached());

            golden.messages().forEach(each -> to.send(new Envelope(to.id(), Envelope.NO_GROUP, each)));

            assertThat(peer.readBytes(golden.bytes().length)).isEqualTo(golden.bytes());
        }
    }

    @Test
    void shouldMatchEtcdBytesOnMessageStream() throws Exception {
        List<Message> golden = GoldenStream.all()
                .filter(each -> each.name().endsWith("/message-all-types"))
                .flatMap(each -> each.messages().stream())
                // Exclude message types that use another lane or that can be overtaken by urgent messages.
                .filter(each -> each.getType() != MessageType.MsgApp
                        && each.getType() != MessageType.MsgSnap
                        && each.getType() != MessageType.MsgProp)
                .toList();
        assertThat(golden).hasSizeGreaterThan(10);
        try (DialingPeer reader = DialingPeer.onPull(member, StreamType.MESSAGE)) {
            awaitAttached(StreamType.MESSAGE);

            golden.forEach(this::send);

            byte[] expected = frames(golden);
            assertThat(reader.readBytes(expected.length)).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldWriteLinkHeartbeatsWhenIdle(StreamType type) throws Exception {
        restart(builder -> builder.linkHeartbeatInterval(Duration.ofMillis(50))
                .pullStreams(Duration.ofMillis(300), Duration.ofMillis(100)));
        byte[] heartbeat = type == StreamType.MSGAPP
                ? new byte[] {0}
                : frames(message(MessageType.MsgHeartbeat).setFrom(0).setTo(0).build());
        try (DialingPeer reader = DialingPeer.onPull(member, type)) {
            for (int i = 0; i < 5; i++) {
                byte[] read = reader.readBytes(type == StreamType.MSGAPP ? 1 : Long.BYTES);
                if (type == StreamType.MSGAPP) {
                    assertThat(read).isEqualTo(heartbeat);
                } else {
                    Message message = Message.parseFrom(
                            reader.readBytes((int) ByteBuffer.wrap(read).getLong()));
                    assertThat(message.getType()).isEqualTo(MessageType.MsgHeartbeat);
                    assertThat(message.getFrom()).isZero();
                    assertThat(message.getTo()).isZero();
                }
            }
        }
    }

    @Test
    void shouldAbortOldStreamWhenReplaced() throws Exception {
        try (DialingPeer older = DialingPeer.onPull(member, StreamType.MESSAGE);
                DialingPeer otherLane = DialingPeer.onPull(member, StreamType.MSGAPP)) {
            awaitAttached(StreamType.MESSAGE);
            awaitAttached(StreamType.MSGAPP);
            send(heartbeat(1));
            assertThat(older.readBytes(frames(heartbeat(1)).length)).isEqualTo(frames(heartbeat(1)));
            try (DialingPeer newer = DialingPeer.onPull(member, StreamType.MESSAGE)) {
                assertThat(older.isAborted()).isTrue();
                // The lane still counts as attached to the old stream until it has recorded the loss.
                await().until(() -> status(Lane.MESSAGE).lastFailure().isPresent());
                awaitAttached(StreamType.MESSAGE);

                send(heartbeat(2));

                assertThat(newer.readBytes(frames(heartbeat(2)).length)).isEqualTo(frames(heartbeat(2)));
                send(app(1, 8));
                assertThat(otherLane.readBytes(1)).as("a whole message").containsExactly(2);
            }
        }
    }

    @Test
    void shouldStartNewStreamWithFullMessage() throws Exception {
        for (int stream = 0; stream < 2; stream++) {
            try (DialingPeer reader = DialingPeer.onPull(member, StreamType.MSGAPP)) {
                awaitAttached(StreamType.MSGAPP);
                send(app(1, 8));
                send(app(2, 8));

                assertThat(reader.readBytes(1)).as("a whole message").containsExactly(2);
                int length = (int) ByteBuffer.wrap(reader.readBytes(Long.BYTES)).getLong();
                assertThat(Message.parseFrom(reader.readBytes(length))).isEqualTo(app(1, 8));
                assertThat(reader.readBytes(1)).as("entries only").containsExactly(1);
            }
            await().until(() -> {
                // Keep sending, because the disconnect is detected only when a write fails.
                send(app(9, 8));
                return !status(Lane.MSGAPP).attached();
            });
        }
    }

    @Test
    void shouldAbortStreamAndLimitQueueWhenReaderStalls() throws Exception {
        restart(builder -> builder.linkHeartbeatInterval(Duration.ofMillis(50))
                .queue(100, 8L << 20)
                .pullStreams(Duration.ofMillis(600), Duration.ofMillis(100)));
        try (DialingPeer reader = DialingPeer.onPull(member, StreamType.MSGAPP)) {
            awaitAttached(StreamType.MSGAPP);
            // Overflow the socket buffers and the queue.
            long index = 0;
            for (; index < 1_000; index++) {
                send(app(index, 256 << 10));
                assertThat(status(Lane.MSGAPP).queuedBytes()).isLessThanOrEqualTo(8L << 20);
                assertThat(status(Lane.MSGAPP).queuedMessages()).isLessThanOrEqualTo(100);
            }
            assertThat(status(Lane.MSGAPP).dropped()).containsKey(DropReason.MEMORY_LIMIT);

            await().until(() -> !status(Lane.MSGAPP).attached());
            assertThat(reader.isAborted()).isTrue();

            await().until(() -> member.connections() == 0);
            // Messages sent after the abort fall back to the pipeline.
            long sent = index;
            await().untilAsserted(() ->
                    assertThat(total(status(Lane.MSGAPP)) + pipelineTotal()).isEqualTo(sent));
        }
    }

    private static long total(LaneStatus lane) {
        return lane.sent()
                + lane.dropped().values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the number of messages that fell back to the pipeline. */
    private long pipelineTotal() {
        LaneStatus pipeline = status(Lane.PIPELINE);
        return pipeline.sent()
                + pipeline.queuedMessages()
                + pipeline.dropped().values().stream()
                        .mapToLong(Long::longValue)
                        .sum();
    }

    @Test
    void shouldAbortAndRejectStreamsWhenPeerIsRemoved() throws Exception {
        try (DialingPeer messages = DialingPeer.onPull(member, StreamType.MESSAGE);
                DialingPeer msgApps = DialingPeer.onPull(member, StreamType.MSGAPP)) {
            awaitAttached(StreamType.MESSAGE);
            awaitAttached(StreamType.MSGAPP);

            member.removePeer(ReceivingMember.PEER);

            assertThat(messages.isAborted()).isTrue();
            assertThat(msgApps.isAborted()).isTrue();
        }
        Response response = DialingPeer.exchange(member, Request.pull(StreamType.MESSAGE), new byte[0]);
        assertThat(response.body()).isEqualTo("error sender not found\n");
        await().until(() -> member.connections() == 0);
    }

    @Test
    void shouldAbortStreamWhenPeerIsAlreadyClosed() throws Exception {
        peer().close();
        try (DialingPeer reader = new DialingPeer(member.url())) {
            reader.send(Request.pull(StreamType.MESSAGE).bytes());
            assertThat(reader.readHeaders().status()).isEqualTo(200);
            assertThat(reader.isAborted()).isTrue();
        }
    }

    @Test
    void shouldAbortAllStreamsWhenServerCloses() throws Exception {
        try (DialingPeer messages = DialingPeer.onPull(member, StreamType.MESSAGE);
                DialingPeer msgApps = DialingPeer.onPull(member, StreamType.MSGAPP)) {
            awaitAttached(StreamType.MESSAGE);
            awaitAttached(StreamType.MSGAPP);

            member.closeServer();

            assertThat(messages.isAborted()).isTrue();
            assertThat(msgApps.isAborted()).isTrue();
        }
        await().until(() -> {
            send(heartbeat(1));
            send(app(1, 8));
            return !status(Lane.MESSAGE).attached() && !status(Lane.MSGAPP).attached();
        });
    }

    @Test
    void shouldDetachWhenReaderDisconnects() throws Exception {
        DialingPeer reader = DialingPeer.onPull(member, StreamType.MESSAGE);
        awaitAttached(StreamType.MESSAGE);
        reader.close();
        await().until(() -> {
            send(heartbeat(1));
            return !status(Lane.MESSAGE).attached();
        });
        await().until(() -> member.connections() == 0);
    }

    @Test
    void shouldSendMessageLargerThanAllBuffers() throws Exception {
        Message large = app(7, 20 << 20);
        try (DialingPeer reader = DialingPeer.onPull(member, StreamType.MSGAPP)) {
            awaitAttached(StreamType.MSGAPP);

            send(large);

            assertThat(reader.readBytes(1)).containsExactly(2);
            int length = (int) ByteBuffer.wrap(reader.readBytes(Long.BYTES)).getLong();
            assertThat(Message.parseFrom(reader.readBytes(length)).equals(large))
                    .isTrue();
        }
    }

    @Test
    void shouldServePullStreamFromApplicationServer() throws Exception {
        Server server = new Server();
        ServerConnector connector = new ServerConnector(server);
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        member.servlets().addRaftPathsTo(context);
        server.setHandler(context);
        LifeCycle.start(server);
        try (DialingPeer reader = new DialingPeer(URI.create("http://127.0.0.1:" + connector.getLocalPort()))) {
            reader.send(Request.pull(StreamType.MESSAGE).bytes());
            assertThat(reader.readHeaders().status()).isEqualTo(200);
            awaitAttached(StreamType.MESSAGE);

            send(heartbeat(1));

            assertThat(reader.readBytes(frames(heartbeat(1)).length)).isEqualTo(frames(heartbeat(1)));
        } finally {
            LifeCycle.stop(server);
        }
    }

    private void send(Message message) {
        peer().send(new Envelope(peer().id(), Envelope.NO_GROUP, message));
    }
}
