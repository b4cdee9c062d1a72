package dev.rafthttp.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.node.NodeProblems;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DashboardTest {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final MemberId A = new MemberId(0xa);
    private static final MemberId B = new MemberId(0xb);
    private static final String LOOPBACK = "127.0.0.1";

    private final List<AutoCloseable> running = new ArrayList<>();
    private HttpClient http = HttpClient.newHttpClient();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private static JettyRaftTransport.Builder listening(MemberId id) {
        return JettyRaftTransport.builder(id, CLUSTER).groups(true).listen(LOOPBACK, 0);
    }

    private static Dashboard.Builder onLoopback() {
        return Dashboard.builder(LOOPBACK, 0);
    }

    private JettyRaftTransport build(JettyRaftTransport.Builder builder) {
        JettyRaftTransport transport = builder.build(envelope -> RaftCallback.ACCEPTED);
        running.add(transport);
        return transport;
    }

    private JettyRaftTransport start(JettyRaftTransport.Builder builder) {
        JettyRaftTransport transport = build(builder);
        transport.start();
        return transport;
    }

    private JettyRaftTransport peerOf(JettyRaftTransport a, List<URI> urls) {
        JettyRaftTransport b = start(listening(B));
        a.addPeer(B, b.urls());
        b.addPeer(A, urls);
        return b;
    }

    private Path token() throws IOException {
        return Files.writeString(directory.resolve("token"), "s3cret\n");
    }

    private HttpResponse<String> get(Dashboard dashboard, String path, String token) throws Exception {
        return http.send(
                HttpRequest.newBuilder(dashboard.url().resolve(path))
                        .header("Authorization", "Bearer " + token)
                        .build(),
                BodyHandlers.ofString());
    }

    private JsonObject raft(Dashboard dashboard) throws Exception {
        return JsonParser.parseString(get(dashboard, "/v1/status", "s3cret").body())
                .getAsJsonObject()
                .getAsJsonObject("raft");
    }

    private static Message.Builder message(MessageType type, MemberId from, MemberId to) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(from.value())
                .setTo(to.value())
                .setTerm(3)
                .setIndex(7)
                .setCommit(7);
    }

    @Test
    void shouldShowRaftStateAndMetricsWithoutGroupLabel() throws Exception {
        JettyRaftTransport.Builder builder = listening(A);
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = start(builder);
        JettyRaftTransport b = peerOf(a, a.urls());

        await().untilAsserted(() -> {
            a.send(List.of(message(MessageType.MsgApp, A, B).build()));
            b.send(message(MessageType.MsgAppResp, B, A).setIndex(5).build());
            // In a group, the message names replicas.
            Message heartbeat = message(MessageType.MsgHeartbeat, new MemberId(1), new MemberId(2))
                    .build();
            a.send(new Envelope(B, 1, heartbeat));
            b.sendAll(List.of(new Envelope(A, 2, heartbeat), new Envelope(A, 3, heartbeat)));
            assertThat(raft(dashboard).toString())
                    .contains("\"leader\":\"a\"", "\"match\":5,\"lagEntries\":2", "\"leaders\":{\"a\":2,\"b\":2}");
        });
        assertThat(get(dashboard, "/metrics", "").body())
                .contains("rafthttp_raft_leaders{member=\"b\"} 2.0", "rafthttp_sent_messages_total{")
                .doesNotContain("group=", "jvm_");
        assertThat(get(dashboard, "/dashboard/uplot.js", "").statusCode()).isEqualTo(200);
    }

    @Test
    void shouldShowRaftStateWhenMounted() throws Exception {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(A, CLUSTER);
        Dashboard dashboard = onLoopback().tokenFile(token()).addTo(builder);
        JettyRaftTransport a = build(builder);
        Server server = new Server(new InetSocketAddress(LOOPBACK, 0));
        ServletContextHandler context = new ServletContextHandler();
        a.mountOn(context);
        server.setHandler(context);
        running.add(server::stop);
        server.start();
        a.start();
        JettyRaftTransport b = peerOf(
                a, List.of(URI.create("http://127.0.0.1:" + server.getURI().getPort())));

        await().untilAsserted(() -> {
            b.send(message(MessageType.MsgHeartbeat, B, A).build());
            assertThat(raft(dashboard).toString()).contains("\"leader\":\"b\"");
        });
    }

    @Test
    void shouldBeReadOnly() throws Exception {
        JettyRaftTransport.Builder builder = listening(A);
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = start(builder);

        for (String path : List.of("/v1/snapshot-rate", "/v1/faults", "/v1/session", "/v1/status")) {
            HttpRequest put = HttpRequest.newBuilder(dashboard.url().resolve(path))
                    .header("Content-Type", "application/json")
                    .PUT(BodyPublishers.ofString("{\"bytesPerSecond\": 100000}"))
                    .build();
            assertThat(http.send(put, BodyHandlers.discarding()).statusCode()).isIn(404, 405);
        }
        assertThat(a.snapshotRate()).isZero();
    }

    @Test
    void shouldNameJavaMethodsInsteadOfOptions() throws Exception {
        JettyRaftTransport.Builder builder = listening(A).maxMessageBytes(1 << 10);
        Dashboard dashboard = onLoopback().tokenFile(token()).addTo(builder);
        JettyRaftTransport a = start(builder);
        peerOf(a, a.urls());

        assertThat(get(dashboard, "/v1/tap", "wrong")).satisfies(response -> {
            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.body()).contains("tokenFile()");
        });
        assertThat(get(dashboard, "/", "").body()).contains("tokenFile()").doesNotContain("--node");
        assertThat(get(dashboard, "/dashboard/dashboard.js", "").body()).doesNotContain("--node");
        assertThat(get(dashboard, "/raft", "s3cret").body()).contains("Dashboard.builder()");
        await().untilAsserted(
                        () -> assertThat(get(dashboard, "/v1/status", "s3cret").body())
                                .contains("set maxMessageBytes() to the same value"));
    }

    @Test
    void shouldTapEachMessageOnceInBothDirections() throws Exception {
        JettyRaftTransport.Builder builder = listening(A).snapshotReceiver(new FileSnapshotStore(directory));
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = start(builder);
        JettyRaftTransport b = peerOf(a, a.urls());
        await().until(() -> Stream.of(a, b)
                .allMatch(each ->
                        each.status().peers().get(0).lanes().get(Lane.MESSAGE).attached()));

        HttpRequest tap =
                HttpRequest.newBuilder(dashboard.url().resolve("/v1/tap")).build();
        try (Stream<String> lines = http.send(tap, BodyHandlers.ofLines()).body()) {
            b.sendSnapshot(
                            Envelope.of(message(MessageType.MsgSnap, B, A).build()),
                            SnapshotSource.of(ByteString.copyFromUtf8("state")))
                    .toCompletableFuture()
                    .join();
            a.send(message(MessageType.MsgAppResp, A, B).build());

            assertThat(lines.limit(2))
                    .satisfiesExactly(
                            line -> assertThat(line).containsPattern("b → a +MsgSnap"),
                            line -> assertThat(line).containsPattern("a → b +MsgAppResp"));
        }
    }

    @Test
    void shouldChargeTapToTransportAndLeaveNothingWhenClosedWithStalledReader() throws Exception {
        MemberId member = new MemberId(0xda5b);
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        Set<Thread> started = new HashSet<>();
        JettyRaftTransport.Builder builder = listening(member).maxMemoryBytes(32 << 20);
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = start(builder);
        URI url = dashboard.url();
        // The peer is down, so its queue releases each message.
        a.addPeer(B, List.of(FreeUrls.next()));
        Message large = message(MessageType.MsgApp, member, B)
                .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[1 << 20])))
                .build();

        try (Socket reader = new Socket(LOOPBACK, url.getPort())) {
            reader.getOutputStream()
                    .write("GET /v1/tap HTTP/1.1\r\nHost: localhost\r\nAccept: application/json\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(new String(reader.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
                    .isEqualTo("HTTP/1.1 200");
            await().untilAsserted(() -> {
                a.send(large);
                TransportStatus status = a.status();
                assertThat(status.peers().get(0).lanes().get(Lane.MSGAPP).queuedMessages())
                        .isZero();
                assertThat(status.memory().usedBytes()).isGreaterThan(3 << 20);
            });
            started.addAll(Thread.getAllStackTraces().keySet());
            // The JDK's common pool is shared, and Awaitility's thread may not have ended yet.
            started.removeIf(thread -> before.contains(thread)
                    || thread instanceof ForkJoinWorkerThread
                    || thread.getName().startsWith("awaitility"));
            // Like the transport's threads, they must not keep the JVM running.
            assertThat(started).isNotEmpty().allMatch(Thread::isDaemon);
            assertThat(started).extracting(Thread::getName).allMatch(name -> name.startsWith("rafthttp-"));
            a.close();
        }

        assertThat(a.status().memory().usedBytes()).isZero();
        await().untilAsserted(() -> assertThat(started).noneMatch(Thread::isAlive));
        assertThatThrownBy(dashboard::url).isInstanceOf(IllegalStateException.class);
        new ServerSocket(url.getPort(), 1, InetAddress.getLoopbackAddress()).close();
    }

    @Test
    void shouldFailStartWhenPortIsInUse() throws Exception {
        try (ServerSocket used = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            JettyRaftTransport.Builder builder = listening(A);
            Dashboard.builder(LOOPBACK, used.getLocalPort()).addTo(builder);
            JettyRaftTransport a = build(builder);

            assertThatThrownBy(a::start)
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContainingAll("dashboard", ":" + used.getLocalPort());
            assertThat(a.urls()).isEmpty();
        }
    }

    private void assertStartFails(
            Dashboard.Builder dashboard, UnaryOperator<JettyRaftTransport.Builder> laterSettings, String... error) {
        JettyRaftTransport.Builder builder = listening(A);
        dashboard.addTo(builder);

        assertThatThrownBy(build(laterSettings.apply(builder))::start)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(error)
                .hasMessageNotContaining("--");
    }

    @Test
    void shouldFailStartWhenUnprotected() throws Exception {
        SSLContext context = SSLContext.getDefault();

        assertStartFails(Dashboard.builder("0.0.0.0", 0), plain -> plain, "non-loopback", "tokenFile()");
        assertStartFails(
                Dashboard.builder("0.0.0.0", 0).allowUnauthenticatedClients(), plain -> plain, "requires a loopback");
        assertStartFails(
                onLoopback(),
                peers -> peers.sslContext(context, true),
                "mutual TLS",
                "tokenFile()",
                "allowUnauthenticatedClients()");
        assertStartFails(
                Dashboard.builder("0.0.0.0", 0).tokenFile(token()),
                peers -> peers.sslContext(context, true),
                "certificate() or sslContext()",
                "allowPlaintext()");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeHttpsUnderMutualTls(boolean usesContext) throws Exception {
        TestCa ca = new TestCa("ca");
        PeerTls files = ca.mutual(directory, "a", LOOPBACK);
        TestCa.Issued issued = ca.issue("dashboard", LOOPBACK);
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        keys.setKeyEntry("key", issued.key(), new char[0], new Certificate[] {issued.certificate()});
        keys.setCertificateEntry("ca", ca.certificate());
        KeyManagerFactory own = KeyManagerFactory.getInstance("PKIX");
        own.init(keys, new char[0]);
        TrustManagerFactory trusted = TrustManagerFactory.getInstance("PKIX");
        trusted.init(keys);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
        assertStartFails(
                onLoopback(), peers -> peers.tls(files), "mutual TLS", "tokenFile()", "allowUnauthenticatedClients()");

        JettyRaftTransport.Builder builder = listening(A).tls(files);
        Dashboard.Builder secure = usesContext
                ? onLoopback().sslContext(context)
                : onLoopback().certificate(TestCa.certFile(files), TestCa.keyFile(files));
        Dashboard dashboard = secure.tokenFile(token()).addTo(builder);
        start(builder);
        http = HttpClient.newBuilder().sslContext(context).build();

        assertThat(dashboard.url()).hasScheme("https");
        assertThat(get(dashboard, "/v1/status", "s3cret").statusCode()).isEqualTo(200);
    }

    @Test
    void shouldRequireTokenOrOptOutWhenMounted() {
        JettyRaftTransport.Builder withoutListener = JettyRaftTransport.builder(A, CLUSTER);
        onLoopback().addTo(withoutListener);
        JettyRaftTransport.Builder withListener = listening(A);
        onLoopback().addTo(withListener);
        JettyRaftTransport.Builder optedOut = JettyRaftTransport.builder(A, CLUSTER);
        Dashboard open = onLoopback().allowUnauthenticatedClients().addTo(optedOut);
        JettyRaftTransport mountedFirst = build(withListener);
        mountedFirst.mountOn(new ServletContextHandler());
        JettyRaftTransport startedFirst = start(withListener);

        String[] choices = {"tokenFile()", "allowUnauthenticatedClients()"};
        assertThatThrownBy(build(withoutListener)::start).hasMessageContainingAll(choices);
        assertThatThrownBy(mountedFirst::start).hasMessageContainingAll(choices);
        assertThatThrownBy(() -> startedFirst.mountOn(new ServletContextHandler()))
                .hasMessageContainingAll(choices);
        start(optedOut).mountOn(new ServletContextHandler());
        assertThat(open.url()).hasHost(LOOPBACK);
    }

    @Test
    void shouldRejectInvalidSettings() {
        JettyRaftTransport.Builder builder = listening(A);
        onLoopback().addTo(builder);
        Path missing = directory.resolve("missing");

        assertThatThrownBy(() -> onLoopback().addTo(builder)).hasMessageContaining("already has a dashboard");
        assertThatThrownBy(() -> Dashboard.builder(LOOPBACK, 65_536)).hasMessageContaining("65535");
        assertThatThrownBy(() -> Dashboard.builder("http://localhost", 1)).hasMessageContaining("http://localhost");
        assertThatThrownBy(() -> onLoopback().tokenFile(missing)).hasMessageContaining(missing.toString());
        assertThatThrownBy(() -> onLoopback().certificate(missing, missing)).hasMessageContaining(missing.toString());
    }

    @Test
    void shouldListNodeProblemsAndFailReadinessWhenMemberStops() throws Exception {
        JettyRaftTransport.Builder builder = listening(A);
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = build(builder);
        NodeProblems problems = NodeProblems.of(a);
        for (int group = 1; group <= 100; group++) {
            problems.set(group, "Group " + group + " stopped\n" + "x".repeat(10_000));
        }
        problems.clear(1);
        a.start();

        assertThat(get(dashboard, "/v1/status", "").body())
                .contains("replica_failed", "Group 2 stopped x", "Group 11 stopped", "89 more groups")
                .doesNotContain("Group 1 stopped", "Group 12 stopped", "x".repeat(501));
        assertThat(get(dashboard, "/readyz", "").statusCode()).isEqualTo(200);

        problems.memberStopped("the disk is full");
        problems.memberStopped("a consequence");

        assertThat(get(dashboard, "/v1/status", "").body())
                .contains("member_stopped", "This member has stopped: the disk is full");
        HttpResponse<String> ready = get(dashboard, "/readyz", "");
        assertThat(ready.statusCode()).isEqualTo(503);
        assertThat(ready.body()).doesNotContain("disk");
        HttpRequest replay = HttpRequest.newBuilder(dashboard.url().resolve("/v1/events"))
                .header("Last-Event-ID", "0000000000000000-0-0")
                .build();
        try (Stream<String> lines = http.send(replay, BodyHandlers.ofLines()).body()) {
            assertThat(lines.takeWhile(line -> !line.contains("the disk is full")))
                    .contains("event: replica-failed")
                    .endsWith("event: member-stopped");
        }
    }

    @Test
    void shouldSayThatMemberHasNotBeenAddedUntilPeerKnowsIt() throws Exception {
        JettyRaftTransport b = start(listening(B).remotePolicy(RemotePolicy.DENY_ALL));
        JettyRaftTransport.Builder builder = listening(A);
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = start(builder);
        a.addPeer(B, b.urls());

        await().untilAsserted(() -> {
            a.send(message(MessageType.MsgPreVote, A, B).build());
            JsonObject status = JsonParser.parseString(
                            get(dashboard, "/v1/status", "").body())
                    .getAsJsonObject();
            assertThat(status.getAsJsonArray("problems"))
                    .singleElement()
                    .asString()
                    .contains("This member has not been added to the cluster yet: its ID is unknown to b");
        });
        assertThat(raft(dashboard).has("quorum")).isFalse();
        assertThat(raft(dashboard).getAsJsonArray("unreachable")).isEmpty();
        assertThat(raft(dashboard).getAsJsonArray("outages")).isEmpty();

        b.addPeer(A, a.urls());
        await().untilAsserted(() -> assertThat(raft(dashboard).keySet()).doesNotContain("notAdded", "unknownTo"));
    }

    @Test
    void shouldListEachGroupWithItsLeader() throws Exception {
        JettyRaftTransport.Builder builder = listening(A);
        Dashboard dashboard = onLoopback().addTo(builder);
        JettyRaftTransport a = start(builder);
        peerOf(a, a.urls());

        for (int group = 1; group <= 32; group++) {
            a.send(new Envelope(B, group, message(MessageType.MsgVote, A, B).build()));
        }
        a.send(new Envelope(B, 33, message(MessageType.MsgHeartbeat, A, B).build()));

        assertThat(raft(dashboard).getAsJsonObject("groups").getAsJsonArray("withoutLeader"))
                .hasSize(32);
        assertThat(JsonParser.parseString(get(dashboard, "/v1/groups", "").body())
                        .toString())
                .endsWith("{\"group\":\"32\",\"state\":\"leaderless\"},"
                        + "{\"group\":\"33\",\"state\":\"led\",\"leader\":\"a\"}]}");
    }
}
