package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.eclipse.jetty.util.thread.strategy.AdaptiveExecutionStrategy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests validation, delivery and memory limits of {@code POST /raft}. */
class PipelineServletTest {
    private static final int LIMIT = 1 << 20;
    private static final String TOO_LARGE = "raft message too large (the limit is 1048576 bytes)";
    private static final Message VOTE = Frames.message(MessageType.MsgVote, 7);
    private static final byte[] BODY = VOTE.toByteArray();

    private ReceivingMember member;

    @BeforeEach
    void start() {
        member = new ReceivingMember(builder -> builder.maxMessageBytes(LIMIT));
    }

    @AfterEach
    void close() {
        member.close();
    }

    static Stream<Arguments> rejections() {
        byte[] noMessage = {0x0f};
        return Stream.of(
                rejection("other method", new Request("GET", Protocol.PIPELINE_PATH), BODY, 405, "Method Not Allowed"),
                rejection("not running", post(), m -> m.running = false, BODY, 503, "transport not running"),
                rejection("no version", post().without(Protocol.SERVER_VERSION), BODY, 412, "incompatible version"),
                rejection(
                        "minimum above ours",
                        post().with(Protocol.MIN_CLUSTER_VERSION, "4.0.0"),
                        BODY,
                        412,
                        "incompatible version"),
                rejection("other cluster", post().with(Protocol.CLUSTER_ID, "beef"), BODY, 412, "cluster ID mismatch"),
                rejection(
                        "removed",
                        post(),
                        m -> m.raft.remove(ReceivingMember.PEER),
                        BODY,
                        403,
                        "cannot process message from removed member"),
                rejection(
                        "message of a removed member",
                        post().without(Protocol.SERVER_FROM),
                        m -> m.raft.remove(ReceivingMember.PEER),
                        BODY,
                        403,
                        "cannot process message from removed member"),
                rejection(
                        "encoded",
                        post().with("Content-Encoding", "gzip"),
                        BODY,
                        415,
                        "Unsupported Media Type (Content-Encoding \"gzip\" is not supported)"),
                rejection("for another member", to(9), 412, "to field mismatch"),
                rejection("from another member", from(9), 404, "invalid from"),
                rejection("from ID 0", from(0), 404, "invalid from"),
                rejection("sender without an ID", post().with(Protocol.SERVER_FROM, "b!"), BODY, 404, "invalid from"),
                rejection("local type", type(MessageType.MsgHup), 400, "wrong raft message type"),
                rejection("zero bytes", new byte[0], 400, "error unmarshalling raft message"),
                rejection(
                        "zero bytes without a sender",
                        Request.post(0).without(Protocol.SERVER_FROM),
                        new byte[0],
                        400,
                        "error unmarshalling raft message"),
                // The status must not be 403, because the forwarding member would conclude that it had been removed
                // from the cluster.
                rejection(
                        "forwarded for a removed member",
                        Request.post(forwarded(9).length),
                        m -> m.raft.remove(new MemberId(9)),
                        forwarded(9),
                        404,
                        "invalid from"),
                rejection("no message", Request.post(1), noMessage, 400, "error unmarshalling raft message"),
                rejection(
                        "truncated message",
                        Request.post(BODY.length - 1),
                        Arrays.copyOf(BODY, BODY.length - 1),
                        400,
                        "error unmarshalling raft message"),
                rejection("too long", Request.post(LIMIT + 1), new byte[0], 413, TOO_LARGE),
                rejection(
                        "Raft failed",
                        post(),
                        m -> m.raft.onProcess(message -> {
                            throw new IllegalStateException("no leader");
                        }),
                        BODY,
                        500,
                        "error processing raft message"),
                rejection(
                        "Raft is closing",
                        post(),
                        m -> m.raft.onProcess(message -> {
                            throw new RejectedExecutionException("closed");
                        }),
                        BODY,
                        503,
                        "member is shutting down"));
    }

    private static byte[] to(long member) {
        return VOTE.toBuilder().setTo(member).build().toByteArray();
    }

    private static byte[] from(long member) {
        return VOTE.toBuilder().setFrom(member).build().toByteArray();
    }

    private static byte[] type(MessageType type) {
        return VOTE.toBuilder().setType(type).build().toByteArray();
    }

    private static byte[] forwarded(long member) {
        return VOTE.toBuilder()
                .setType(MessageType.MsgProp)
                .setFrom(member)
                .build()
                .toByteArray();
    }

    private static Request post() {
        return Request.post(BODY.length);
    }

    private static Arguments rejection(String what, byte[] body, int status, String expectedBody) {
        return rejection(what, Request.post(body.length), body, status, expectedBody);
    }

    private static Arguments rejection(String what, Request request, byte[] body, int status, String expectedBody) {
        return rejection(what, request, member -> {}, body, status, expectedBody);
    }

    private static Arguments rejection(
            String what,
            Request request,
            Consumer<ReceivingMember> given,
            byte[] body,
            int status,
            String expectedBody) {
        return Arguments.of(what, request, given, body, status, expectedBody);
    }

    @ParameterizedTest(name = "{0}: {4} {5}")
    @MethodSource("rejections")
    void shouldRejectInvalidPostWithEtcdResponse(
            String what, Request request, Consumer<ReceivingMember> given, byte[] body, int status, String expectedBody)
            throws Exception {
        given.accept(member);

        Response response = DialingPeer.exchange(member, request, body);

        assertThat(response.status()).isEqualTo(status);
        assertThat(response.body()).isEqualTo(expectedBody + "\n");
        assertThat(response.header("Content-Type")).isEqualTo("text/plain;charset=utf-8");
        assertThat(response.header("X-Content-Type-Options")).isEqualTo("nosniff");
        assertThat(response.header("Allow")).isEqualTo(status == 405 ? "POST" : null);
        assertThat(response.header("X-Etcd-Cluster-ID")).isEqualTo(status == 405 ? null : "cafe");
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldWarnWhenRaftFailsButNotWhenItShutsDown() throws Exception {
        try (LogLines log = LogLines.of(Rejections.class)) {
            member.raft.onProcess(message -> {
                throw new RejectedExecutionException("closed");
            });
            assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(503);
            member.raft.onProcess(message -> {
                throw new IllegalStateException("no leader");
            });
            assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(500);

            assertThat(log.warnings()).singleElement().asString().contains("no leader");
        }
    }

    /** Decoding a large post on the selector thread would stall all streams. */
    @Test
    void shouldDecodeLargePostOffSelectorThread() throws Exception {
        byte[] body = VOTE.toBuilder()
                .setContext(ByteString.copyFrom(new byte[LIMIT / 2]))
                .build()
                .toByteArray();
        AtomicReference<List<StackTraceElement>> stack = new AtomicReference<>(List.of());
        member.raft.onProcess(
                message -> stack.set(List.of(Thread.currentThread().getStackTrace())));
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.post(body.length).bytes());
            peer.send(Arrays.copyOf(body, body.length - 1));
            // Wait until the server has buffered all but the last byte.
            await().until(() -> member.received.usedBytes() >= body.length - 1 - Quota.FREE_BYTES);
            peer.send(new byte[] {body[body.length - 1]});

            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
        assertThat(stack.get())
                .isNotEmpty()
                .noneMatch(frame -> frame.getClassName().equals(AdaptiveExecutionStrategy.class.getName()));
    }

    /**
     * The client reads the response only after writing its entire body. If the server closed the connection with unread
     * data, the client would see a reset instead.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRespondWith413WhenClientWritesEntireBodyFirst(boolean isChunked) throws Exception {
        byte[] body = new byte[16 * LIMIT];
        Request request = isChunked
                ? Request.post(0).without("Content-Length").with("Transfer-Encoding", "chunked")
                : Request.post(body.length);
        // Retry, because the server drains for only 500 ms, which may be too short on a busy machine.
        Response response = await().ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> responseAfter(request, body, isChunked), any -> true);

        assertThat(response.status()).isEqualTo(413);
        assertThat(response.body()).isEqualTo(TOO_LARGE + "\n");
    }

    private Response responseAfter(Request request, byte[] body, boolean isChunked) throws IOException {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(request.bytes());
            if (isChunked) {
                peer.sendChunk(body);
                peer.endBody();
            } else {
                peer.send(body);
            }
            return peer.readResponse();
        }
    }

    @Test
    void shouldRejectMessageWhenDecodedSizeExceedsLimit() throws Exception {
        // Fill the body with empty entries.
        byte[] body = new byte[LIMIT];
        for (int i = 0; i < LIMIT; i += 2) {
            body[i] = 0x3a;
        }

        Response response = DialingPeer.exchange(member, Request.post(LIMIT), body);

        assertThat(response.status()).isEqualTo(413);
        assertThat(member.raft.processed()).isEmpty();
        assertThat(member.received.usedBytes()).isZero();
    }

    @Test
    void shouldRejectLargeBodyWhenMemoryIsExhausted() throws Exception {
        byte[] body = Message.newBuilder(VOTE)
                .setContext(ByteString.copyFrom(new byte[LIMIT - 100]))
                .build()
                .toByteString()
                .toByteArray();
        member.received.charge(member.received.maxBytes());

        Response response = DialingPeer.exchange(member, Request.post(body.length), body);

        assertThat(response.status()).isEqualTo(503);
        assertThat(response.body()).isEqualTo("not enough memory for the raft message\n");
        // Small messages are still accepted.
        assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(204);

        member.received.release(member.received.maxBytes());
        assertThat(DialingPeer.exchange(member, Request.post(body.length), body).status())
                .isEqualTo(204);
        assertThat(member.received.usedBytes()).isZero();
    }

    @Test
    void shouldRespondWith204WhenRaftAccepts() throws Exception {
        Response response = DialingPeer.exchange(member, post(), BODY);

        assertThat(response.status()).isEqualTo(204);
        assertThat(response.header("X-Etcd-Cluster-ID")).isEqualTo("cafe");
        assertThat(member.raft.processed()).containsExactly(VOTE);
        assertThat(member.peers.get(ReceivingMember.PEER).status().received()).isEqualTo(1);
    }

    @Test
    void shouldAttributeForwardedMessageToForwardingPeer() throws Exception {
        byte[] body = forwarded(9);

        assertThat(DialingPeer.exchange(member, Request.post(body.length), body).status())
                .isEqualTo(204);
        assertThat(member.raft.processed()).hasSize(1);
        assertThat(member.raft.senders()).containsExactly(ReceivingMember.PEER);
    }

    @Test
    void shouldCountRejectedMessageAndKeepConnection() throws Exception {
        byte[] misaddressed = to(9);
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.post(misaddressed.length).bytes());
            peer.send(misaddressed);
            assertThat(peer.readResponse().status()).isEqualTo(412);

            peer.send(post().bytes());
            peer.send(BODY);
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
        assertThat(member.raft.processed()).containsExactly(VOTE);
        assertThat(member.dropped()).containsExactly(Map.entry(DropReason.TO_MISMATCH, 1L));
    }

    @Test
    void shouldRejectRepeatWhileOriginalWaitsForRaft() throws Exception {
        Request post = post().with(Protocol.INCARNATION, "a").with(Protocol.SEQUENCE, "1");
        member.raft.backpressure().holdWhen(message -> true);
        try (DialingPeer original = new DialingPeer(member.url());
                DialingPeer repeat = new DialingPeer(member.url())) {
            original.send(post.bytes());
            original.send(BODY);
            await().until(() -> member.raft.backpressure().held() == 1);

            repeat.send(post.bytes());
            repeat.send(BODY);

            assertThat(repeat.readResponse().status()).isEqualTo(409);
            member.raft.backpressure().release();
            assertThat(original.readResponse().status()).isEqualTo(204);
        }
        assertThat(member.raft.processed()).containsExactly(VOTE);
    }

    @Test
    void shouldLimitAbandonedPostsButAcceptVotes() throws Exception {
        byte[] append = Frames.message(MessageType.MsgApp, 7).toByteArray();
        Request post = Request.post(append.length).without(Protocol.SERVER_FROM);
        member.raft.backpressure().holdWhen(message -> message.getType() == MessageType.MsgApp);
        for (int i = 1; i <= 16; i++) {
            try (DialingPeer peer = new DialingPeer(member.url())) {
                peer.send(post.bytes());
                peer.send(append);
                int sent = i;
                await().until(() -> member.raft.backpressure().held() == sent);
            }
        }

        assertThat(DialingPeer.exchange(member, post, append).status()).isEqualTo(503);
        assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(204);

        member.raft.backpressure().holdWhen(message -> false);
        member.raft.backpressure().release();
        assertThat(DialingPeer.exchange(member, post, append).status()).isEqualTo(204);
    }

    @Test
    void shouldRespondOnlyAfterRaftAccepts() throws Exception {
        member.raft.backpressure().holdWhen(message -> true);
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(post().bytes());
            peer.send(BODY);
            await().until(() -> member.raft.backpressure().held() == 1);
            assertThat(peer.hasResponse()).isFalse();

            member.raft.backpressure().release();
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldAcceptUnknownSenderOnlyAsRemote(boolean isAllowed) throws Exception {
        MemberId unknown = new MemberId(0x77);
        byte[] body = VOTE.toBuilder().setFrom(unknown.value()).build().toByteArray();
        member.joining = isAllowed;

        Response named = DialingPeer.exchange(
                member, Request.post(body.length).with(Protocol.SERVER_FROM, unknown.toString()), body);
        Response unnamed =
                DialingPeer.exchange(member, Request.post(body.length).without(Protocol.SERVER_FROM), body);

        assertThat(member.introduced).containsOnly(Map.entry(unknown, "http://127.0.0.1:2380"));
        assertThat(member.raft.processed()).hasSize(isAllowed ? 2 : 0);
        assertThat(List.of(named, unnamed))
                .extracting(
                        response -> response.status() + " " + response.body().strip())
                .containsOnly(isAllowed ? "204 " : "404 error sender not found");
    }

    @Test
    void shouldAcceptChunkedBody() throws Exception {
        Message large = VOTE.toBuilder()
                .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[LIMIT / 2])))
                .build();
        byte[] body = large.toByteArray();
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunkedPost().bytes());
            for (int from = 0; from < body.length; from += 1000) {
                peer.sendChunk(Arrays.copyOfRange(body, from, Math.min(body.length, from + 1000)));
            }
            peer.endBody();
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
        assertThat(member.raft.processed()).containsExactly(large);
    }

    @Test
    void shouldRejectChunkedBodyExceedingLimit() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunkedPost().bytes());
            peer.sendChunk(new byte[LIMIT]);
            peer.sendChunk(new byte[1]);

            assertThat(peer.readResponse().status()).isEqualTo(413);
        }
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldRejectOversizedPostBefore100Continue() throws Exception {
        Response response =
                DialingPeer.exchange(member, Request.post(LIMIT + 1).with("Expect", "100-continue"), new byte[0]);

        assertThat(response.status()).isEqualTo(413);
    }

    @Test
    void shouldRejectMalformedChunkedEncoding() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunkedPost().bytes());
            peer.sendChunk(BODY);
            peer.send("no chunk\r\n");

            Response response = peer.readResponse();
            assertThat(response.status()).isEqualTo(400);
            assertThat(response.body()).isEqualTo("error reading raft message\n");
        }
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldDropMessageWhenSenderDisconnectsMidBody() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.post(BODY.length + 1).bytes());
            peer.send(BODY);
            await().until(() -> member.connections() == 1);
        }
        await().until(() -> member.connections() == 0);
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldRejectPostEarlyWhenDeclaredLengthExceedsFreeMemory() throws Exception {
        member.close();
        member = new ReceivingMember();
        member.received.unauthenticatedRequests().open().reserve(member.received.maxBytes() / 2 - (1 << 20));

        assertThat(DialingPeer.exchange(member, Request.post(2 << 20), BODY).status())
                .isEqualTo(503);
    }

    @Test
    void shouldNotChargePeerQuotaForUnauthenticatedPost() throws Exception {
        member.close();
        member = new ReceivingMember();
        try (DialingPeer client = new DialingPeer(member.url())) {
            client.send(Request.post(2 << 20).bytes());
            client.send(new byte[1 << 20]);

            await().until(() -> member.received.usedBytes() > 0);
            assertThat(member.find(ReceivingMember.PEER)
                            .orElseThrow()
                            .posts()
                            .quota()
                            .usedBytes())
                    .isZero();
        }
    }

    /** The declared content lengths add up to about four times the test JVM's heap size. */
    @Test
    void shouldReserveMemoryOnlyForReceivedBytes() throws Exception {
        int announced = 100 << 20;
        long posts = 4 * Math.max(1, Runtime.getRuntime().maxMemory() / announced);
        member.close();
        member = new ReceivingMember(builder -> builder.maxMessageBytes(announced));
        List<DialingPeer> slow = new ArrayList<>();
        try {
            for (int i = 0; i < posts; i++) {
                DialingPeer peer = new DialingPeer(member.url());
                slow.add(peer);
                peer.send(Request.post(announced).bytes());
                peer.send(BODY);
            }
            assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(204);
        } finally {
            for (DialingPeer peer : slow) {
                peer.close();
            }
        }
    }

    @Test
    void shouldNotBlockThreadsOnSlowBodies() throws Exception {
        member.close();
        member = new ReceivingMember(builder -> builder.access(new AccessLimits(4096, 1024, Duration.ofMinutes(1), 0)));
        List<DialingPeer> slow = new ArrayList<>();
        try {
            // Open more posts than the pool has threads.
            for (int i = 0; i <= member.threads().getMaxThreads(); i++) {
                DialingPeer peer = new DialingPeer(member.url());
                slow.add(peer);
                peer.send(post().bytes());
                peer.send(Arrays.copyOf(BODY, 1));
            }
            assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(204);
            DialingPeer.onStream(member, StreamType.MESSAGE).close();
        } finally {
            for (DialingPeer peer : slow) {
                peer.close();
            }
        }
    }

    private static Request chunkedPost() {
        return Request.post(0).without("Content-Length").with("Transfer-Encoding", "chunked");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverUnknownTypeOnlyWhenEnabled(boolean enabled) throws Exception {
        member.close();
        member = new ReceivingMember(builder -> builder.unknownTypes(enabled));
        byte[] body = Frames.ofUnknownType().toByteArray();

        Response response = DialingPeer.exchange(member, Request.post(body.length), body);

        assertThat(response.status()).isEqualTo(enabled ? 204 : 400);
        assertThat(member.raft.processed()).hasSize(enabled ? 1 : 0);
    }

    @Test
    void shouldAcceptVersionWithVPrefix() throws Exception {
        assertThat(DialingPeer.exchange(member, post().with(Protocol.SERVER_VERSION, "v3.8.0"), BODY)
                        .status())
                .isEqualTo(204);
    }
}
