package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MSGAPP;
import static dev.rafthttp.internal.client.Transports.LOCAL;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.app;
import static dev.rafthttp.internal.client.Transports.fromPeer;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static dev.rafthttp.internal.client.Transports.pullConfig;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.Seed;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests dialing and reading an accepted stream in etcd's dialect. */
class PullStreamTest {
    /**
     * Message types that Raft uses only locally and never sends to peers. They are listed here because the captured
     * test data includes every message type.
     */
    private static final Set<MessageType> LOCAL_TYPES = EnumSet.of(
            MessageType.MsgHup,
            MessageType.MsgBeat,
            MessageType.MsgUnreachable,
            MessageType.MsgSnapStatus,
            MessageType.MsgCheckQuorum,
            MessageType.MsgStorageAppend,
            MessageType.MsgStorageAppendResp,
            MessageType.MsgStorageApply,
            MessageType.MsgStorageApplyResp,
            MessageType.MsgForgetLeader);

    private final RecordingCallback raft = new RecordingCallback();
    private final ScriptedPeer peer;
    private final PeerManagers managers = new PeerManagers();
    private PeerManager manager;

    PullStreamTest() throws IOException {
        peer = ScriptedPeer.listening().writeStreams(LOCAL.toString());
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
    }

    private void start(TestConfig config) {
        manager = managers.started(config, raft, peer.url());
    }

    private static byte[] frames(Lane lane, Message... messages) {
        return ScriptedResponse.frames(lane, List.of(messages));
    }

    private static Message messageOf(Lane lane, long number) {
        return fromPeer(lane == Lane.MSGAPP ? app(number) : heartbeat(number));
    }

    /** etcd sends the same standard headers, plus Go's default {@code User-Agent} and {@code Accept-Encoding}. */
    @Test
    void shouldSendEtcdHeadersWhenDialing() {
        start(pullConfig());
        peer.awaitResponse(Lane.MSGAPP);
        peer.awaitResponse(Lane.MESSAGE);

        int maxMessageBytes =
                manager.registry().all().get(0).streams().ownLimits().maxMessageBytes();
        for (String request : List.of(PULL_MSGAPP, PULL_MESSAGE)) {
            assertThat(peer.requests(request))
                    .singleElement()
                    .satisfies(headers -> assertThat(headers.knownFields())
                            .containsExactlyInAnyOrder(
                                    "Host: 127.0.0.1:" + peer.url().getPort(),
                                    "X-Server-From: a1",
                                    "X-Server-Version: 3.6.0",
                                    "X-Min-Cluster-Version: 3.0.0",
                                    "X-Etcd-Cluster-ID: c1",
                                    "X-Rafthttp-Incarnation: (a UUID)",
                                    "X-PeerURLs: http://10.0.0.1:2380,http://10.0.0.2:2380",
                                    "X-Rafthttp-Max-Message-Bytes: " + maxMessageBytes,
                                    "X-Raft-To: b2"));
        }
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.fixture.GoldenStream#all")
    void shouldDecodeEtcdCaptureSplitAtRandomOffsets(GoldenStream golden) throws IOException {
        long seed = Seed.or(20261125);
        Random random = new Random(seed);
        MemberId reader = new MemberId(GoldenStream.READER);
        peer.writeStreams(reader.toString());
        manager = managers.create(
                TestConfig.withLongTimeouts(reader, new ClusterId(0xc1))
                        .peerDialect(Dialect.ETCD)
                        .pullStreams(Timeouts.LONG, Duration.ofMillis(10)),
                raft);
        manager.addPeer(new MemberId(GoldenStream.WRITER), List.of(peer.url()));
        manager.start();
        ScriptedResponse response = peer.awaitResponse(golden.lane());

        int maxChunk = Math.max(16, golden.bytes().length / 50);
        for (int at = 0; at < golden.bytes().length; ) {
            int to = Math.min(golden.bytes().length, at + 1 + random.nextInt(maxChunk));
            response.send(Arrays.copyOfRange(golden.bytes(), at, to));
            at = to;
        }

        List<Message> forRaft = golden.messages().stream()
                .filter(each -> !LOCAL_TYPES.contains(each.getType()))
                .toList();
        long localMessages = golden.messages().size() - forRaft.size();
        await(Seed.howToRepeat(seed))
                .until(() -> raft.processed().size() >= forRaft.size() && localTypesDropped() >= localMessages);
        // Compare proposals separately, because the receiver queues them apart from other messages.
        assertThat(others(raft.processed())).isEqualTo(others(forRaft));
        assertThat(proposals(raft.processed())).isEqualTo(proposals(forRaft));
        assertThat(localTypesDropped()).isEqualTo(localMessages);
    }

    private long localTypesDropped() {
        return manager.status().peers().get(0).inboundDropped().getOrDefault(DropReason.LOCAL_TYPE, 0L);
    }

    private static List<Message> proposals(List<Message> messages) {
        return messages.stream()
                .filter(each -> each.getType() == MessageType.MsgProp)
                .toList();
    }

    private static List<Message> others(List<Message> messages) {
        return messages.stream()
                .filter(each -> each.getType() != MessageType.MsgProp)
                .toList();
    }

    @Test
    void shouldKeepStreamWhenFirstFrameArrivesAfterDialTimeout() throws IOException {
        start(pullConfig().dialTimeout(Duration.ofSeconds(2)));
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);

        await().during(Duration.ofMillis(2_500)).until(() -> !response.isClosed());

        response.send(frames(Lane.MESSAGE, messageOf(Lane.MESSAGE, 1)));
        await().until(() -> raft.processed().equals(List.of(messageOf(Lane.MESSAGE, 1))));
    }

    @Test
    void shouldDeliverMessageLargerThanBuffers() throws IOException {
        start(pullConfig());
        ScriptedResponse response = peer.awaitResponse(Lane.MSGAPP);
        Message large = fromPeer(app(7, 20 << 20));

        response.send(frames(Lane.MSGAPP, large, fromPeer(app(8))));

        await().until(() -> raft.processed().size() == 2);
        assertThat(raft.processed().get(0).equals(large)).isTrue();
        assertThat(raft.processed().get(1)).isEqualTo(fromPeer(app(8)));
    }

    @Test
    void shouldPreserveLaneOrderDuringBurst() throws IOException {
        start(pullConfig());
        ScriptedResponse response = peer.awaitResponse(Lane.MSGAPP);
        List<Message> sent = LongStream.range(0, 5_000)
                .mapToObj(index -> fromPeer(app(index)))
                .toList();

        response.send(ScriptedResponse.frames(Lane.MSGAPP, sent));

        await().until(() -> raft.processed().size() == sent.size());
        assertThat(raft.processed()).isEqualTo(sent);
    }

    @Test
    void shouldReadOtherLaneDuringBackpressure() throws Exception {
        raft.backpressure().holdWhen(message -> message.getType() == MessageType.MsgApp);
        start(pullConfig());
        peer.awaitResponse(Lane.MSGAPP).send(frames(Lane.MSGAPP, messageOf(Lane.MSGAPP, 1)));

        peer.awaitResponse(Lane.MESSAGE).send(frames(Lane.MESSAGE, messageOf(Lane.MESSAGE, 1)));

        await().until(() -> raft.processed().equals(List.of(messageOf(Lane.MESSAGE, 1))));
        raft.backpressure().release();
        await().until(() -> raft.processed().size() == 2);
    }

    @Test
    @ExpectedErrors("InternalError: simulated")
    void shouldRedialWhenCallbackThrowsFatalError() throws IOException {
        List<Throwable> uncaught = throwFatalErrorOnCommit1();
        start(pullConfig());
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        await("the response's headers to be read")
                .until(() -> manager.activeSince(REMOTE).isPresent());
        response.send(frames(Lane.MESSAGE, messageOf(Lane.MESSAGE, 1)));

        peer.awaitResponse(Lane.MESSAGE).send(frames(Lane.MESSAGE, messageOf(Lane.MESSAGE, 2)));

        await().until(() -> raft.processed().equals(List.of(messageOf(Lane.MESSAGE, 2))));
        assertThat(uncaught).hasAtLeastOneElementOfType(InternalError.class);
    }

    @Test
    @ExpectedErrors("InternalError: simulated")
    void shouldRedialWhenFirstFrameCausesFatalError() throws IOException {
        List<Throwable> uncaught = throwFatalErrorOnCommit1();
        peer.on(PULL_MESSAGE, (headers, in, out) -> {
            peer.writeStreams(LOCAL.toString());
            ScriptedResponse response = new ScriptedResponse(in, out);
            response.acceptWith(frames(Lane.MESSAGE, messageOf(Lane.MESSAGE, 1)));
            response.awaitEnd();
        });
        start(pullConfig());

        peer.awaitResponse(Lane.MESSAGE).send(frames(Lane.MESSAGE, messageOf(Lane.MESSAGE, 2)));

        await().until(() -> raft.processed().equals(List.of(messageOf(Lane.MESSAGE, 2))));
        assertThat(uncaught).hasAtLeastOneElementOfType(InternalError.class);
    }

    /**
     * Makes the Raft callback throw an error for the message with commit index 1. Returns a list that collects the
     * errors passed to the uncaught exception handler.
     */
    private List<Throwable> throwFatalErrorOnCommit1() {
        List<Throwable> uncaught = new CopyOnWriteArrayList<>();
        raft.onProcess(message -> {
            if (message.getCommit() == 1) {
                // Replace Awaitility's handler, which would fail the test when the transport reports the error.
                Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> uncaught.add(error));
                throw new InternalError("simulated");
            }
        });
        return uncaught;
    }

    @Test
    void shouldStayActiveWhileAnyStreamIsOpen() throws IOException {
        start(pullConfig().redial(Duration.ofMillis(10), Duration.ofMillis(10), Duration.ofMinutes(10)));
        ScriptedResponse message = peer.awaitResponse(Lane.MESSAGE);
        ScriptedResponse msgApp = peer.awaitResponse(Lane.MSGAPP);
        await().until(() -> manager.activeSince(REMOTE).isPresent());
        for (String request : List.of(PULL_MSGAPP, PULL_MESSAGE)) {
            peer.respond(request, "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n");
        }

        message.end();
        await().until(() -> peer.requests(PULL_MESSAGE).size() > 1);
        await().untilAsserted(() -> assertThat(manager.activeSince(REMOTE))
                .as("one stream is still open")
                .isPresent());
        msgApp.end();

        await().until(() -> manager.activeSince(REMOTE).isEmpty());
    }
}
