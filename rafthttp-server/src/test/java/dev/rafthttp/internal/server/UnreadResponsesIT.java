package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that the server does not block a thread when a client never reads its response. Responses are padded so that
 * they do not fit in the socket buffers.
 */
class UnreadResponsesIT {
    private static final String UNREAD = "X-Unread";
    private static final int PADDING_BYTES = 1 << 20;
    private static final int LIMIT = 1024;
    private static final byte[] VOTE = Frames.message(MessageType.MsgVote, 7).toByteArray();

    private final Server jetty = new Server();
    private final CompletableFuture<AbstractEndPoint> unread = new CompletableFuture<>();
    private ReceivingMember member;
    private URI url;
    private DialingPeer client;

    private void start(Dialect dialect) throws Exception {
        member = new ReceivingMember(
                ReceivingMember.ID,
                ReceivingMember.PEER,
                dialect,
                RelayHooks.NONE,
                builder -> builder.maxMessageBytes(LIMIT));
        HttpConfiguration http = new HttpConfiguration();
        http.setMaxResponseHeaderSize(2 * PADDING_BYTES);
        http.addCustomizer((request, response) -> {
            if (request.getHeaders().contains(UNREAD)) {
                response.put(UNREAD, "x".repeat(PADDING_BYTES));
                unread.complete((AbstractEndPoint)
                        request.getConnectionMetaData().getConnection().getEndPoint());
            }
            return request;
        });
        ServerConnector connector = new ServerConnector(jetty, 1, 1, new HttpConnectionFactory(http));
        connector.setHost("127.0.0.1");
        connector.setAcceptedSendBufferSize(1024);
        connector.setIdleTimeout(Duration.ofMinutes(5).toMillis());
        jetty.addConnector(connector);
        jetty.setHandler(member.servlets().newContext());
        jetty.setErrorHandler(new PlainErrors());
        jetty.start();
        url = URI.create("http://127.0.0.1:" + connector.getLocalPort());
        Socket socket = new Socket();
        socket.setReceiveBufferSize(1024);
        client = new DialingPeer(socket, url);
    }

    @AfterEach
    void close() throws Exception {
        client.close();
        jetty.stop();
        member.close();
    }

    static Stream<Arguments> requests() {
        return Stream.of(
                Arguments.of(
                        "post of another cluster", Request.post(1).with(Protocol.CLUSTER_ID, "beef"), Dialect.PUSH),
                Arguments.of(
                        "snapshot of another cluster",
                        SnapshotPosts.chunked().with(Protocol.CLUSTER_ID, "beef"),
                        Dialect.PUSH),
                Arguments.of("version", new Request("GET", Protocol.VERSION_PATH), Dialect.PUSH),
                Arguments.of("wrong method", new Request("PUT", Protocol.VERSION_PATH), Dialect.PUSH),
                Arguments.of(
                        "rejected push stream",
                        Request.stream(StreamType.MSGAPP).with(Protocol.RAFT_TO, "9"),
                        Dialect.PUSH),
                Arguments.of("rejected pull stream", Request.pull(StreamType.MSGAPP), Dialect.PUSH),
                Arguments.of(
                        "accepted push stream",
                        Request.stream(StreamType.MSGAPP).without("Expect"),
                        Dialect.PUSH),
                Arguments.of("accepted pull stream", Request.pull(StreamType.MSGAPP), Dialect.ETCD));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("requests")
    void shouldNotBlockWhenClientNeverReadsResponse(String what, Request request, Dialect dialect) throws Exception {
        start(dialect);

        client.send(request.with(UNREAD, "1").bytes());

        assertThatNothingIsBlocked();
    }

    @ParameterizedTest
    @CsvSource({
        "TRACE, /x",
        "OPTIONS, /x",
        "HEAD, /x",
        "POST, /x",
        "PATCH, /",
        "OPTIONS, *",
        "GET, /WEB-INF/x",
        "TRACE, /raft",
        "TRACE, /raft/x",
        "TRACE, /raft/stream",
        "TRACE, /raft/snapshot",
        "TRACE, /raft/snapshot/uploads",
        "TRACE, /members"
    })
    void shouldNotBlockWhateverTheMethodAndPath(String method, String path) throws Exception {
        start(Dialect.PUSH);

        client.send(new Request(method, path).with(UNREAD, "1").bytes());

        assertThatNothingIsBlocked();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, LIMIT + 1})
    void shouldNotBlockWhenRejectingDelayedBody(int bytes) throws Exception {
        start(Dialect.PUSH);
        client.send(Request.post(0)
                .without("Content-Length")
                .with("Transfer-Encoding", "chunked")
                .with(UNREAD, "1")
                .bytes());
        await().until(() -> unread.isDone() && unread.join().isFillInterested());

        // Send the body in a single write, so that it is complete before the server's drain timeout expires.
        client.send(Integer.toHexString(bytes) + "\r\n" + "\017".repeat(bytes) + "\r\n0\r\n\r\n");

        assertThatNothingIsBlocked();
    }

    @Test
    void shouldNotBlockRaftThreadWhenDeliveryFails() throws Exception {
        start(Dialect.PUSH);
        member.raft.backpressure().holdWhen(message -> true);
        client.send(Request.post(VOTE.length).with(UNREAD, "1").bytes());
        client.send(VOTE);
        await().until(() -> member.raft.backpressure().held() == 1);

        CompletableFuture<Void> failed =
                CompletableFuture.runAsync(() -> member.raft.backpressure().fail(new IOException("no leader")));

        await().until(failed::isDone);
        assertThatNothingIsBlocked();
    }

    private void assertThatNothingIsBlocked() throws IOException {
        await().until(() -> unread.isDone() && unread.join().getWriteFlusher().isPending());
        await().untilAsserted(() -> assertThat(
                        Thread.getAllStackTraces().values().stream().flatMap(Stream::of))
                .noneMatch(frame -> frame.getClassName().matches("org.eclipse.jetty.*(Blocker|HttpOutput).*")));

        MemberId other = new MemberId(3);
        member.addPeer(other);
        Message heartbeat = Frames.message(MessageType.MsgHeartbeat, 1).toBuilder()
                .setFrom(other.value())
                .build();
        try (DialingPeer peer = new DialingPeer(url)) {
            peer.send(Request.post(heartbeat.getSerializedSize())
                    .with(Protocol.SERVER_FROM, other.toString())
                    .bytes());
            peer.send(heartbeat.toByteArray());
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
        assertThat(member.raft.processed()).containsExactly(heartbeat);
        assertThat(unread.join().getWriteFlusher().isPending()).isTrue();
    }
}
