package dev.rafthttp.system.process;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.system.process.OutOfMemoryFixture.Endpoint;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Memory runs out in each endpoint of a relay: in its API, and at its frontends. No exchange hangs, and nothing is kept. */
class RelayOutOfMemoryIT {
    private static final URI FRONTEND = Relays.freeUrl();
    private static final URI NODE = Relays.freeUrl();

    private static final String FROM_PEER =
            "\nX-Server-From: b\nX-Server-Version: 3.6.0\nX-Min-Cluster-Version: 3.0.0\n"
                    + "X-Etcd-Cluster-ID: cafe\nX-Raft-To: a";

    private static final String JSON = "\nContent-Type: application/json";

    private static HttpServer member;
    private static OutOfMemoryFixture relay;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext("/", exchange -> {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            exchange.getResponseHeaders().set("X-Etcd-Cluster-ID", "cafe");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(new byte[1 << 10]);
            exchange.close();
        });
        member.start();
        relay = new OutOfMemoryFixture(
                List.of(
                        "relay",
                        "--follow-members=false",
                        "--initial-cluster=a=" + FRONTEND + ",b=" + Relays.freeUrl(),
                        "--member-ids=a=a,b=b",
                        "--cluster-id=cafe",
                        "--targets=a=http://127.0.0.1:" + member.getAddress().getPort() + ",b=" + Relays.freeUrl(),
                        "--listen-node=" + NODE,
                        "--state-dir=" + folder.resolve("state"),
                        // A place that is not given back is missed by the third request.
                        "--max-node-readers=2"),
                NODE,
                folder.resolve("log"));
    }

    @AfterAll
    static void close() {
        relay.close();
        member.stop(0);
    }

    static Stream<Endpoint> api() {
        byte[] put = ("{\"name\": \"c\", \"frontend\": \"" + Relays.freeUrl()
                        + "\", \"target\": \"http://127.0.0.1:1\"}")
                .getBytes(StandardCharsets.UTF_8);
        return Stream.of(
                Endpoint.get(NODE, "/healthz", "admin.http.Json.ok"),
                Endpoint.get(NODE, "/readyz", "admin.http.Json.ok"),
                Endpoint.get(NODE, "/version", "admin.http.Json.get"),
                Endpoint.get(NODE, "/v1/status", "relay.RelayStatus.whole"),
                Endpoint.get(NODE, "/v1/events", "admin.events.EventPages.next").lasting(),
                Endpoint.get(NODE, "/v1/tap", "admin.tap.TapQueue.next").lasting(),
                Endpoint.get(NODE, "/v1/members", "relay.Membership.all"),
                Endpoint.get(NODE, "/v1/members/a", "relay.Membership.find"),
                Endpoint.of(NODE, "PUT /v1/members/c" + JSON, put, "relay.MemberDocument.parse", 200),
                Endpoint.of(NODE, "DELETE /v1/members/c", new byte[0], "admin.http.PathId.parse", 204));
    }

    static Stream<Endpoint> frontends() {
        byte[] vote = Message.newBuilder()
                .setType(MessageType.MsgVote)
                .setFrom(0xb)
                .setTo(0xa)
                .setTerm(7)
                .build()
                .toByteArray();
        return Stream.of(
                Endpoint.of(FRONTEND, "POST /raft" + FROM_PEER, vote, "internal.codec.DecodedSize.of", 200),
                Endpoint.of(
                        FRONTEND,
                        "POST /raft/snapshot" + FROM_PEER,
                        Relays.snapshotHeader(),
                        "relay.forwarding.PostInspector.peek",
                        200),
                Endpoint.get(FRONTEND, "/version", "relay.forwarding.RelayedRequest.<init>"),
                Endpoint.get(FRONTEND, "/members", "relay.forwarding.Forwarder$ResponseListener.write")
                        .lasting(),
                Endpoint.get(FRONTEND, "/raft/probing", "relay.forwarding.Forwarder$ResponseListener.writeEnd")
                        .lasting(),
                Endpoint.of(
                        FRONTEND,
                        "GET /raft/stream/message/d" + FROM_PEER,
                        new byte[0],
                        "internal.server.ClusterGuard.checkCluster",
                        404));
    }

    @ParameterizedTest
    @MethodSource({"api", "frontends"})
    void shouldEndTheExchangeWhenMemoryRunsOut(Endpoint endpoint) throws Exception {
        relay.check(endpoint);
    }
}
