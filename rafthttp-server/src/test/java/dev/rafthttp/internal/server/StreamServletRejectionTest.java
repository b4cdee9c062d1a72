package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the status, body and precedence of every stream rejection. */
class StreamServletRejectionTest {
    private static final String PATH = Protocol.PUSH_MESSAGE_PATH;
    private static final byte[] NO_BODY = {};

    private ReceivingMember member;

    @BeforeEach
    void start() {
        member = new ReceivingMember(builder -> builder.serverVersion(new ServerVersion(3, 6, 1)));
    }

    @AfterEach
    void close() {
        member.close();
    }

    static Stream<Arguments> rejections() {
        return Stream.of(
                rejection("other method", new Request("PUT", PATH), 405, "Method Not Allowed"),
                rejection("not running", push(), m -> m.running = false, 503, "transport not running"),
                rejection("no version", push().without(Protocol.SERVER_VERSION), 412, "incompatible version"),
                rejection("empty version", push().with(Protocol.SERVER_VERSION, ""), 412, "incompatible version"),
                rejection("old version", push().with(Protocol.SERVER_VERSION, "2.3.8"), 412, "incompatible version"),
                rejection(
                        "malformed version", push().with(Protocol.SERVER_VERSION, "3.x"), 412, "incompatible version"),
                rejection(
                        "minimum above ours",
                        push().with(Protocol.MIN_CLUSTER_VERSION, "3.7.0"),
                        412,
                        "incompatible version"),
                rejection(
                        "malformed minimum",
                        push().with(Protocol.MIN_CLUSTER_VERSION, "three"),
                        412,
                        "incompatible version"),
                rejection("no cluster", push().without(Protocol.CLUSTER_ID), 412, "cluster ID mismatch"),
                rejection("other cluster", push().with(Protocol.CLUSTER_ID, "beef"), 412, "cluster ID mismatch"),
                rejection("padded cluster", push().with(Protocol.CLUSTER_ID, "0cafe"), 412, "cluster ID mismatch"),
                rejection("no stream", Request.stream("/raft/stream"), 404, "invalid path"),
                rejection("unknown stream", Request.stream("/raft/stream/msgapp"), 404, "invalid path"),
                rejection("deeper path", Request.stream("/raft/stream/message/2/3"), 404, "invalid path"),
                rejection("no sender", push().without(Protocol.SERVER_FROM), 404, "invalid from"),
                rejection("malformed sender", push().with(Protocol.SERVER_FROM, "peer2"), 404, "invalid from"),
                rejection("sender 0", push().with(Protocol.SERVER_FROM, "0"), 404, "invalid from"),
                rejection("removed", push(), m -> m.raft.remove(ReceivingMember.PEER), 410, "removed member"),
                rejection("unknown sender", push().with(Protocol.SERVER_FROM, "77"), 404, "error sender not found"),
                rejection(
                        "encoded",
                        push().with("Content-Encoding", "gzip"),
                        415,
                        "Unsupported Media Type (Content-Encoding \"gzip\" is not supported)"),
                rejection("other dialect", Request.pull(StreamType.MSGAPP), 412, "dialect mismatch"),
                rejection("no recipient", push().without(Protocol.RAFT_TO), 412, "to field mismatch"),
                rejection("other recipient", push().with(Protocol.RAFT_TO, "2"), 412, "to field mismatch"));
    }

    static Stream<Arguments> pushCheckOrder() {
        Request allWrong = Request.stream("/raft/stream/nowhere")
                .with(Protocol.SERVER_VERSION, "2.0.0")
                .with(Protocol.CLUSTER_ID, "beef")
                .with(Protocol.SERVER_FROM, "nobody")
                .with(Protocol.RAFT_TO, "9");
        return Stream.of(
                Arguments.of("version first", allWrong, "incompatible version"),
                Arguments.of(
                        "then cluster",
                        Request.stream("/raft/stream/nowhere").with(Protocol.CLUSTER_ID, "beef"),
                        "cluster ID mismatch"),
                Arguments.of(
                        "then path",
                        Request.stream("/raft/stream/nowhere").with(Protocol.SERVER_FROM, "nobody"),
                        "invalid path"),
                Arguments.of(
                        "then sender",
                        push().with(Protocol.SERVER_FROM, "77").with(Protocol.RAFT_TO, "9"),
                        "error sender not found"));
    }

    static Stream<Arguments> pullRejections() {
        String message = "/raft/stream/message/";
        return Stream.of(
                rejection("other method", new Request("PUT", message + "2"), 405, "Method Not Allowed"),
                rejection("delete", new Request("DELETE", "/raft/stream/msgapp/2"), 405, "Method Not Allowed"),
                rejection("not running", pull(), m -> m.running = false, 503, "transport not running"),
                rejection("no version", pull().without(Protocol.SERVER_VERSION), 412, "incompatible version"),
                rejection("old version", pull().with(Protocol.SERVER_VERSION, "2.3.8"), 412, "incompatible version"),
                rejection("malformed version", pull().with(Protocol.SERVER_VERSION, "x"), 412, "incompatible version"),
                rejection(
                        "minimum above ours",
                        pull().with(Protocol.MIN_CLUSTER_VERSION, "3.7.0"),
                        412,
                        "incompatible version"),
                rejection("no cluster", pull().without(Protocol.CLUSTER_ID), 412, "cluster ID mismatch"),
                rejection("other cluster", pull().with(Protocol.CLUSTER_ID, "beef"), 412, "cluster ID mismatch"),
                rejection("no stream", Request.pull("/raft/stream"), 404, "invalid path"),
                rejection("no member", Request.pull("/raft/stream/message"), 404, "invalid path"),
                rejection("unknown stream", Request.pull("/raft/stream/msgprop/2"), 404, "invalid path"),
                rejection("push dialect path", Request.pull("/raft/stream/msgappv2/2"), 404, "invalid path"),
                rejection("deeper path", Request.pull(message + "x/2"), 404, "invalid path"),
                rejection("empty member", Request.pull(message), 404, "invalid from"),
                rejection("malformed member", Request.pull(message + "zz"), 404, "invalid from"),
                rejection("signed member", Request.pull(message + "+2"), 404, "invalid from"),
                rejection("long member", Request.pull(message + "00000000000000002"), 404, "invalid from"),
                rejection("removed", pull(), m -> m.raft.remove(ReceivingMember.PEER), 410, "removed member"),
                rejection("unknown member", Request.pull(message + "77"), 404, "error sender not found"),
                rejection("no recipient", pull().without(Protocol.RAFT_TO), 412, "to field mismatch"),
                rejection("other recipient", pull().with(Protocol.RAFT_TO, "9"), 412, "to field mismatch"));
    }

    static Stream<Arguments> pullCheckOrder() {
        Request nowhere = Request.pull("/raft/stream/nowhere/zz");
        return Stream.of(
                Arguments.of(
                        "version first",
                        Request.pull("/raft/stream/nowhere/zz")
                                .with(Protocol.SERVER_VERSION, "2.0.0")
                                .with(Protocol.CLUSTER_ID, "beef"),
                        "incompatible version"),
                Arguments.of(
                        "then cluster",
                        Request.pull("/raft/stream/nowhere/zz").with(Protocol.CLUSTER_ID, "beef"),
                        "cluster ID mismatch"),
                Arguments.of("then path", nowhere, "invalid path"),
                Arguments.of(
                        "then member",
                        Request.pull("/raft/stream/message/77").with(Protocol.RAFT_TO, "9"),
                        "error sender not found"));
    }

    private static Request pull() {
        return Request.pull(Protocol.PULL_MESSAGE_PATH + "/" + ReceivingMember.PEER);
    }

    private static Request push() {
        return Request.stream(PATH);
    }

    private static Arguments rejection(String what, Request request, int status, String body) {
        return rejection(what, request, member -> {}, status, body);
    }

    private static Arguments rejection(
            String what, Request request, Consumer<ReceivingMember> given, int status, String body) {
        return Arguments.of(what, request, given, status, body);
    }

    @ParameterizedTest(name = "{0}: {3} {4}")
    @MethodSource("rejections")
    void shouldRejectPushStreamWithEtcdResponse(
            String what, Request request, Consumer<ReceivingMember> given, int status, String body) throws Exception {
        assertRejected(request, given, status, body, "POST");
    }

    @ParameterizedTest(name = "{0}: {3} {4}")
    @MethodSource("pullRejections")
    void shouldRejectPullStreamWithEtcdResponse(
            String what, Request request, Consumer<ReceivingMember> given, int status, String body) throws Exception {
        assertRejected(request, given, status, body, "GET");
    }

    private void assertRejected(
            Request request, Consumer<ReceivingMember> given, int status, String body, String allowed)
            throws Exception {
        given.accept(member);

        Response response = DialingPeer.exchange(member, request, NO_BODY);

        assertThat(response.status()).isEqualTo(status);
        assertThat(response.body()).isEqualTo(body + "\n");
        assertThat(response.header("Content-Type")).isEqualTo("text/plain;charset=utf-8");
        assertThat(response.header("X-Content-Type-Options")).isEqualTo("nosniff");
        assertThat(response.header("X-Server-Version")).isEqualTo("3.6.1");
        assertThat(response.header("X-Etcd-Cluster-ID")).isEqualTo("cafe");
        assertThat(response.header("Allow")).isEqualTo(status == 405 ? allowed : null);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource({"pushCheckOrder", "pullCheckOrder"})
    void shouldValidateRequestInSameOrderAsEtcd(String what, Request request, String body) throws Exception {
        assertThat(DialingPeer.exchange(member, request, NO_BODY).body()).isEqualTo(body + "\n");
    }

    @Test
    void shouldRegisterUnknownPushSenderAsRemote() throws Exception {
        DialingPeer.exchange(member, push().with(Protocol.SERVER_FROM, "77"), NO_BODY);

        assertThat(member.introduced).containsOnly(Map.entry(new MemberId(0x77), "http://127.0.0.1:2380"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ",", "http://", "ftp://a:1", "not a URL", "http://a:1,,http://b:1", "http://a:1/path"})
    void shouldNotRegisterRemoteWithInvalidUrls(String urls) throws Exception {
        DialingPeer.exchange(member, push().with(Protocol.SERVER_FROM, "77").with(Protocol.PEER_URLS, urls), NO_BODY);

        assertThat(member.introduced).isEmpty();
    }

    @Test
    void shouldRegisterUnknownPullSenderAsRemote() throws Exception {
        DialingPeer.exchange(member, Request.pull("/raft/stream/msgapp/77"), NO_BODY);

        assertThat(member.introduced).containsOnly(Map.entry(new MemberId(0x77), "http://127.0.0.1:2380"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "02", "0000000000000002", "2?x=1"})
    void shouldAcceptAllEtcdIdFormats(String id) throws Exception {
        try (ReceivingMember etcdMember = etcdMember();
                DialingPeer peer = new DialingPeer(etcdMember.url())) {
            peer.send(Request.pull(Protocol.PULL_MSGAPP_PATH + "/" + id).bytes());

            assertThat(peer.readHeaders().status()).isEqualTo(200);
        }
    }

    @Test
    void shouldRejectPushStreamFromEtcdDialectPeer() throws Exception {
        try (ReceivingMember etcdMember = etcdMember()) {
            Response response = DialingPeer.exchange(etcdMember, push(), NO_BODY);

            assertThat(response.status()).isEqualTo(412);
            assertThat(response.body()).isEqualTo("dialect mismatch\n");
        }
    }

    private static ReceivingMember etcdMember() {
        return new ReceivingMember(
                ReceivingMember.ID, ReceivingMember.PEER, Dialect.ETCD, RelayHooks.NONE, builder -> builder);
    }

    @Test
    void shouldNotRegisterRemoteFromAnotherCluster() throws Exception {
        DialingPeer.exchange(
                member, push().with(Protocol.SERVER_FROM, "77").with(Protocol.CLUSTER_ID, "beef"), NO_BODY);

        assertThat(member.introduced).isEmpty();
    }

    @Test
    void shouldAcceptStreamWhenOnlyPatchVersionsDiffer() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(push().with(Protocol.MIN_CLUSTER_VERSION, "3.6.9")
                    .with(Protocol.SERVER_VERSION, "3.0.0-rc.1")
                    .bytes());

            assertThat(peer.readHeaders().status()).isEqualTo(100);
            assertThat(peer.readHeaders().status()).isEqualTo(200);
        }
    }
}
