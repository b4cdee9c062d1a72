package dev.rafthttp.relay;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a relay between two members with mutual TLS on all connections. */
class RelayTlsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final TestCa ca = new TestCa("ca");
    private final URI frontendOfA = secureUrl();
    private final URI frontendOfB = secureUrl();
    private final RecordingCallback inboxOfB = new RecordingCallback();
    private final LogLines handshakes = LogLines.named("dev.rafthttp.internal.http.HandshakeFailureLog");

    @TempDir
    private Path directory;

    private final URI node = Relays.freeUrl();
    private Relay relay;
    private JettyRaftTransport a;
    private JettyRaftTransport b;

    private static URI secureUrl() {
        return URI.create("https://" + Relays.freeUrl().getAuthority());
    }

    @BeforeEach
    void start() {
        a = member(Relays.A, frontendOfA, Relays.B, frontendOfB, new RecordingCallback());
        b = member(Relays.B, frontendOfB, Relays.A, frontendOfA, inboxOfB);
        startRelay(MemberBinding.BY_HOST);
    }

    private void startRelay(MemberBinding binding) {
        relay = new Relay(new RelayOptions(
                new Topology(
                        Relays.CLUSTER,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(ca.mutual(directory, "relay", "127.0.0.1").toBuilder()
                                .binding(binding)
                                .build())),
                List.of(
                        Relays.member(Relays.A, frontendOfA, a.urls().get(0)),
                        Relays.member(Relays.B, frontendOfB, b.urls().get(0))),
                ApiSettings.plain(node),
                Duration.ofSeconds(2),
                directory.resolve("state"),
                Relays.SETTINGS));
        relay.start();
    }

    private JettyRaftTransport member(
            MemberId id, URI frontend, MemberId other, URI peerFrontend, RecordingCallback inbox) {
        JettyRaftTransport transport = Relays.etcdMember(id, other, peerFrontend)
                .advertisedUrls(List.of(frontend))
                .tls(ca.mutual(directory, "member-" + id, "127.0.0.1"))
                .unreachableTimeout(Duration.ofSeconds(10))
                .build(inbox);
        transport.start();
        return transport;
    }

    @AfterEach
    void close() {
        relay.close();
        a.close();
        b.close();
        handshakes.close();
    }

    private static Message message(MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(Relays.A.value())
                .setTo(Relays.B.value())
                .setTerm(1)
                .build();
    }

    private HttpResponse<String> get(URI url, PeerTls certificate) throws Exception {
        HttpClient http = HttpClient.newBuilder()
                .sslContext(TlsMaterial.load(certificate).newContext())
                .build();
        return http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString());
    }

    @Test
    void shouldForwardAllTrafficOverTls() throws Exception {
        await().atMost(TIMEOUT)
                .until(() -> a.status().peers().get(0).lanes().get(Lane.MESSAGE).attached()
                        && a.status().peers().get(0).lanes().get(Lane.MSGAPP).attached());

        // Resend the message as Raft would, because etcd's dialect can lose messages when a stream is replaced.
        await().atMost(TIMEOUT).untilAsserted(() -> {
            a.send(message(MessageType.MsgHeartbeat));
            a.send(message(MessageType.MsgApp));
            a.send(message(MessageType.MsgSnap));
            assertThat(inboxOfB.processed())
                    .extracting(Message::getType)
                    .contains(MessageType.MsgHeartbeat, MessageType.MsgApp, MessageType.MsgSnap);
        });
        assertThat(get(frontendOfB.resolve("/raft/probing"), ca.mutual(directory, "client", "127.0.0.1"))
                        .statusCode())
                .isEqualTo(200);
        assertThat(relay.traffic().of(Relays.A, Relays.B).types()).containsKey(MessageType.MsgSnap);
    }

    @Test
    void shouldRejectUntrustedClientCertificate() {
        PeerTls untrusted = new TestCa("other").mutual(directory, "untrusted", "127.0.0.1");
        PeerTls trusting = PeerTls.mutual(certFile(untrusted), keyFile(untrusted), directory.resolve("relay-ca.pem"));

        assertThatThrownBy(() -> get(frontendOfB.resolve("/version"), trusting)).isInstanceOf(IOException.class);

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(handshakes.warnings())
                        .anySatisfy(line ->
                                assertThat(line).contains("was issued by CA \"CN=other\", which is not trusted")));
    }

    @Test
    void shouldRejectPostWhenCertificateDoesNotMatchSender() throws Exception {
        PeerTls other = ca.mutual(directory, "other", "192.0.2.9");
        HttpClient http = HttpClient.newBuilder()
                .sslContext(TlsMaterial.load(other).newContext())
                .build();
        for (String path : List.of("/raft", "/raft/snapshot")) {
            HttpRequest post = HttpRequest.newBuilder(frontendOfB.resolve(path))
                    .headers("X-Server-From", "a", "X-Etcd-Cluster-ID", "cafe", "X-Server-Version", "3.6.0")
                    .POST(BodyPublishers.ofByteArray(
                            message(MessageType.MsgHeartbeat).toByteArray()))
                    .build();

            HttpResponse<String> response = http.send(post, BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(412);
            assertThat(response.body()).startsWith("certificate belongs to another member");
            assertThat(response.headers().firstValue("X-Etcd-Cluster-ID")).contains("cafe");
        }
        assertThat(inboxOfB.processed()).isEmpty();
        assertThat(impersonatedAtB()).isEqualTo(2);
    }

    @Test
    void shouldRejectUploadWhenCertificateDoesNotMatchSender() throws Exception {
        URI uplink = secureUrl();
        PeerTls tls = ca.mutual(directory, "beside", "127.0.0.1").toBuilder()
                .binding(MemberBinding.BY_HOST)
                .build();
        RelayOptions besideB = Relays.options(
                new Topology(Relays.CLUSTER, Optional.of(Relays.B), Optional.of(uplink), Optional.of(tls)),
                Relays.SETTINGS,
                Relays.member(Relays.A, secureUrl(), secureUrl()),
                Relays.member(Relays.B, frontendOfB, secureUrl()));
        HttpRequest offer = HttpRequest.newBuilder(uplink.resolve("/raft/snapshot/uploads"))
                .headers(
                        "X-Server-From",
                        "a",
                        "X-Raft-To",
                        "b",
                        "X-Etcd-Cluster-ID",
                        "cafe",
                        "X-Server-Version",
                        "3.6.0")
                .POST(BodyPublishers.noBody())
                .build();
        try (Relay beside = new Relay(besideB)) {
            beside.start();

            HttpResponse<String> response = HttpClient.newBuilder()
                    .sslContext(TlsMaterial.load(ca.mutual(directory, "other", "192.0.2.9"))
                            .newContext())
                    .build()
                    .send(offer, BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(412);
            assertThat(response.body()).startsWith("certificate belongs to another member");
        }
    }

    /** Returns the number of requests to member b's frontend that impersonated member a. */
    private long impersonatedAtB() throws Exception {
        String status = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(node.resolve("/v1/status")).build(), BodyHandlers.ofString())
                .body();
        JsonObject proxy = JsonParser.parseString(status)
                .getAsJsonObject()
                .getAsJsonArray("proxies")
                .get(1)
                .getAsJsonObject();
        return proxy.getAsJsonArray("peers")
                .get(0)
                .getAsJsonObject()
                .get("impersonated")
                .getAsLong();
    }

    /** Stopping the old connector must not stop the TLS context that it shares with the new one. */
    @Test
    void shouldServeTlsOnNewFrontendWhenMemberMoves() throws Exception {
        URI moved = secureUrl();
        PeerTls client = ca.mutual(directory, "client", "127.0.0.1");

        relay.membership().put(Relays.member(Relays.B, moved, b.urls().get(0)));

        assertThat(get(moved.resolve("/raft/probing"), client).statusCode()).isEqualTo(200);
        assertThatThrownBy(() -> get(frontendOfB.resolve("/raft/probing"), client))
                .isInstanceOf(IOException.class);
    }

    @Test
    void shouldRejectHttpTargetWhenTlsIsEnabled() {
        Topology topology = new Topology(
                Relays.CLUSTER,
                Optional.empty(),
                Optional.empty(),
                Optional.of(ca.mutual(directory, "relay", "127.0.0.1")));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> MemberDocument.parse(
                        Relays.C,
                        JsonParser.parseString(
                                        "{\"name\":\"c\",\"frontend\":\"https://x:1\",\"target\":\"http://x:2\"}")
                                .getAsJsonObject(),
                        topology,
                        Optional.empty()))
                .withMessage("invalid target \"http://x:2\": expected https://HOST:PORT; the scheme must be https");
    }

    /** Requests a stream from member a on behalf of member b. */
    private RawConnection requestStream(PeerTls certificate) throws IOException {
        return RawConnection.to(frontendOfA, TlsMaterial.load(certificate).newContext())
                .send(Relays.streamRequest().replace("\n\n", "\nConnection: close\n\n"));
    }

    @Test
    void shouldNotDiscloseNextHopWhenCertificateIsRejected() throws IOException {
        try (RawConnection other = requestStream(ca.mutual(directory, "other", "192.0.2.9"))) {
            assertThat(other.rest())
                    .startsWith("HTTP/1.1 412 ")
                    .contains("certificate belongs to another member")
                    .doesNotContain(
                            "127.0.0.1", Integer.toString(b.urls().get(0).getPort()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCloseStreamWhenCertificateNoLongerMatchesMember(boolean byName) throws IOException {
        URI target = b.urls().get(0);
        RelayMember changed = Relays.member(Relays.B, frontendOfB, URI.create("https://127.0.0.2:" + target.getPort()));
        if (byName) {
            relay.close();
            startRelay(MemberBinding.byName("CN={name}"));
            changed = new RelayMember(Relays.B, "renamed", List.of(frontendOfB), target);
        }
        b.close();
        PeerTls old = ca.mutual(directory, "member-b", "127.0.0.1");

        try (RawConnection stream = await().atMost(TIMEOUT)
                .until(() -> requestStream(old), each -> each.headers().startsWith("HTTP/1.1 200 "))) {
            relay.membership().put(changed);

            assertThat(CompletableFuture.supplyAsync(stream::rest)).succeedsWithin(TIMEOUT);
        }
        try (RawConnection again = requestStream(old)) {
            assertThat(again.headers()).startsWith("HTTP/1.1 412 ");
        }
    }
}
