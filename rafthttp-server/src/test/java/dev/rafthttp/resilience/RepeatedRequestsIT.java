package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests at-most-once delivery through a proxy that duplicates every fixed-length request and records it for replay. */
class RepeatedRequestsIT {
    private static final MemberId SENDER = new MemberId(1);
    private static final MemberId RECEIVER = new MemberId(2);
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final List<URI> NOWHERE = List.of(URI.create("http://127.0.0.1:1"));
    private static final int COUNT = 10;

    private final RecordingCallback raft = new RecordingCallback();
    private final Queue<byte[]> recorded = new ConcurrentLinkedQueue<>();

    @TempDir
    private Path directory;

    private JettyRaftTransport receiver;
    private JettyRaftTransport sender;
    private HttpProxy proxy;

    enum Route {
        POSTS,
        BATCHES
    }

    private void startReceiver() {
        receiver = JettyRaftTransport.builder(RECEIVER, CLUSTER)
                .listen("127.0.0.1", 0)
                .snapshotReceiver(new FileSnapshotStore(directory, Long.MAX_VALUE))
                .build(raft);
        receiver.addPeer(SENDER, NOWHERE);
        receiver.start();
    }

    private void connect(Route route) {
        // A remote in etcd's dialect gets only posts.
        connect(route, route == Route.POSTS ? Dialect.ETCD : Dialect.PUSH);
    }

    private void connect(Route route, Dialect dialect) {
        startReceiver();
        proxy = new HttpProxy(receiver.urls().get(0), HttpProxy.Chunked.REFUSED);
        proxy.filter = this::duplicate;
        sender = JettyRaftTransport.builder(SENDER, CLUSTER)
                .peerDialect(dialect)
                .unreachableTimeout(Duration.ofSeconds(20))
                .build(new RecordingCallback());
        sender.start();
        if (route == Route.POSTS) {
            sender.addRemote(RECEIVER, List.of(proxy.url()));
        } else {
            sender.addPeer(RECEIVER, List.of(proxy.url()));
            await().until(() ->
                    lane(Lane.MESSAGE).attached() && lane(Lane.MSGAPP).attached());
        }
    }

    @AfterEach
    void close() {
        sender.close();
        receiver.close();
        proxy.close();
    }

    /** Sends a copy of the request ahead of the original, so that the receiver treats the original as a duplicate. */
    private void duplicate(String headers, byte[] body) throws IOException {
        if (!headers.startsWith("GET ")) {
            recorded.add(request(headers, body));
            replay(request(headers, body));
        }
    }

    private static byte[] request(String headers, byte[] body) {
        return ByteString.copyFrom(headers, StandardCharsets.ISO_8859_1)
                .concat(ByteString.copyFrom(body))
                .toByteArray();
    }

    private void replay(byte[] request) throws IOException {
        try (RawConnection socket = RawConnection.to(proxy.target)) {
            socket.send(request);
            assertThat(socket.headers()).startsWith("HTTP/1.1 ");
        }
    }

    private void replayAll() throws IOException {
        for (byte[] request : recorded) {
            replay(request);
        }
    }

    private LaneStatus lane(Lane lane) {
        return sender.status().peers().get(0).lanes().get(lane);
    }

    private void sendAndAwait(Route route, int count) {
        Lane lane = route == Route.POSTS ? Lane.PIPELINE : Lane.MESSAGE;
        // The response to a repeated post does not state the outcome. The response to a repeated batch does.
        ToLongFunction<LaneStatus> completed = route == Route.POSTS ? LaneStatus::inDoubt : LaneStatus::delivered;
        long before = completed.applyAsLong(lane(lane));
        IntStream.range(0, count).forEach(i -> sender.send(TestMember.message(MessageType.MsgHeartbeat, 1, 2, i)));
        await().until(() -> completed.applyAsLong(lane(lane)) == before + count);
    }

    @ParameterizedTest
    @EnumSource
    void shouldIgnoreReplayedRequestsAfterPeerIsAddedAgain(Route route) throws IOException {
        connect(route);
        sendAndAwait(route, COUNT);
        sender.close();
        receiver.removePeer(SENDER);
        receiver.addPeer(SENDER, NOWHERE);

        replayAll();

        assertThat(raft.processed()).hasSize(COUNT);
    }

    @ParameterizedTest
    @EnumSource
    void shouldIgnoreReplayedRequestsAfterReceiverRestart(Route route) throws IOException {
        connect(route);
        if (route == Route.POSTS) {
            // The sender learns the receiver's incarnation from the first response.
            sendAndAwait(route, 1);
            recorded.clear();
            raft.processed().clear();
        }
        sendAndAwait(route, COUNT);
        sender.close();
        receiver.close();
        startReceiver();
        proxy.target = receiver.urls().get(0);

        replayAll();

        assertThat(raft.processed()).hasSize(COUNT);
    }

    @Test
    void shouldRejectDelayedPostWhenRaftNodeHasRestarted() throws IOException {
        connect(Route.POSTS);
        sendAndAwait(Route.POSTS, 1);
        recorded.clear();
        proxy.filter = (headers, body) -> {
            recorded.add(request(headers, body));
            throw new IOException("delayed");
        };
        sender.send(TestMember.message(MessageType.MsgProp, 1, 2, 1));
        await().until(() -> lane(Lane.PIPELINE).inDoubt() == 2);
        TransportInternals.of(receiver).peers().replaceNode(null);
        TransportInternals.of(receiver).peers().replaceNode(PeerFixture.node(raft));

        replayAll();

        assertThat(raft.processed()).hasSize(1);
    }

    @Test
    void shouldNeverDeliverPostReportedAsDropped() throws IOException {
        connect(Route.POSTS);
        proxy.filter = (headers, body) -> recorded.add(request(headers, body));
        receiver.removePeer(SENDER);
        sender.send(TestMember.message(MessageType.MsgHeartbeat, 1, 2, 1));
        await().until(() -> lane(Lane.PIPELINE).dropped().containsKey(DropReason.REJECTED));
        receiver.addPeer(SENDER, NOWHERE);

        replayAll();

        assertThat(raft.processed()).isEmpty();
    }

    @Test
    void shouldCountPostInDoubtWhenProxyResponds() {
        connect(Route.POSTS);
        proxy.blockedPath = Protocol.PIPELINE_PATH;

        sender.send(TestMember.message(MessageType.MsgHeartbeat, 1, 2, 1));

        await().until(() -> lane(Lane.PIPELINE).inDoubt() == 1);
        assertThat(lane(Lane.PIPELINE).dropped()).isEmpty();
    }

    @Test
    void shouldCompleteUploadOnceWhenEachKindOfRequestIsRepeated() throws Exception {
        connect(Route.POSTS, Dialect.PUSH);
        proxy.maxBodyBytes = Integer.MAX_VALUE;
        Set<String> repeated = ConcurrentHashMap.newKeySet();
        proxy.filter = (headers, body) -> {
            recorded.add(request(headers, body));
            if (repeated.add(headers.startsWith("POST ") ? "offer" : body.length > 0 ? "part" : "completion")) {
                replay(request(headers, body));
            }
        };
        Path data = Files.write(Files.createTempFile(Path.of("target"), "snapshot", ""), new byte[3 << 20]);

        sender.sendSnapshot(Envelope.of(TestMessages.snapshot(5)), SnapshotSource.of(data))
                .toCompletableFuture()
                .get(1, TimeUnit.MINUTES);
        replayAll();

        assertThat(raft.processed()).hasSize(1);
    }
}
