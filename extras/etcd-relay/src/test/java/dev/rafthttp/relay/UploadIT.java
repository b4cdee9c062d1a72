package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.SETTINGS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.traffic.DirectionCounts.TypeCounts;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests snapshots that member b posts to member a, which the relays transfer over the uplink as resumable uploads. */
class UploadIT {
    private static final Message MESSAGE = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setFrom(B.value())
            .setTo(A.value())
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(6).setIndex(42)))
            .build();
    private static final byte[] BODY = body(MESSAGE);
    private static final int HALF = BODY.length / 2;

    private final URI frontendOfA = Relays.freeUrl();
    private final URI frontendOfB = Relays.freeUrl();
    private final URI uplinkOfA = Relays.freeUrl();
    private final List<AutoCloseable> running = new ArrayList<>();
    private final List<byte[]> posted = new CopyOnWriteArrayList<>();
    private final List<Message> tappedAtA = new CopyOnWriteArrayList<>();
    private final RelayOptions besideB = beside(B, Relays.freeUrl(), SETTINGS, uplinkOfA);
    private volatile int status = 204;
    private volatile String responseBody = "";
    private volatile boolean sendsClusterId = true;
    private URI targetOfA;
    private RelayOptions besideA;

    private static byte[] body(Message message) {
        byte[] data = new byte[3 << 20];
        new Random(1).nextBytes(data);
        return ByteBuffer.allocate(Long.BYTES + message.getSerializedSize() + data.length)
                .putLong(message.getSerializedSize())
                .put(message.toByteArray())
                .put(data)
                .array();
    }

    @BeforeEach
    void startMemberA() throws IOException {
        HttpServer member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext("/raft/snapshot", this::handleSnapshot);
        member.createContext("/raft", exchange -> {
            if (exchange.getRequestURI().getPath().equals("/raft")) {
                handleSnapshot(exchange);
            } else {
                exchange.sendResponseHeaders(404, -1);
                exchange.close();
            }
        });
        member.start();
        running.add(() -> member.stop(0));
        targetOfA = URI.create("http://127.0.0.1:" + member.getAddress().getPort());
        besideA = beside(A, uplinkOfA, SETTINGS, targetOfA);
    }

    private void handleSnapshot(HttpExchange exchange) throws IOException {
        posted.add(exchange.getRequestBody().readAllBytes());
        if (sendsClusterId) {
            exchange.getResponseHeaders().set("X-Etcd-Cluster-ID", "cafe");
        }
        exchange.sendResponseHeaders(status, responseBody.isEmpty() ? -1 : responseBody.length());
        if (!responseBody.isEmpty()) {
            exchange.getResponseBody().write(responseBody.getBytes(StandardCharsets.US_ASCII));
        }
        exchange.close();
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private RelayOptions beside(MemberId local, URI uplink, TransportSettings settings, URI toA) {
        return Relays.options(
                new Topology(Relays.CLUSTER, Optional.of(local), Optional.of(uplink), Optional.empty()),
                settings,
                Relays.member(A, frontendOfA, toA),
                Relays.member(B, frontendOfB, Relays.freeUrl()));
    }

    private Relay start(RelayOptions options) {
        return start(Relays.observed(options, options.topology().isLocal(A) ? tappedAtA::add : any -> {}));
    }

    private Relay start(Relay relay) {
        running.add(0, relay);
        relay.start();
        return relay;
    }

    private RawConnection post(byte[] body, int bytes) {
        RawConnection b = RawConnection.to(frontendOfA);
        running.add(0, b);
        return b.send(Relays.headersOfB("POST /raft/snapshot", body.length)).send(Arrays.copyOf(body, bytes));
    }

    private RawConnection post() {
        return post(BODY, BODY.length);
    }

    private static String get(RelayOptions relay, String path) {
        try (RawConnection api = RawConnection.to(relay.api().listen())) {
            return api.send("GET " + path + " HTTP/1.0\n\n").rest();
        }
    }

    /** Returns the in-flight snapshots in the relay's status. */
    private static List<JsonObject> inFlight(RelayOptions relay) {
        return Relays.status(relay).getAsJsonArray("proxies").asList().stream()
                .flatMap(proxy -> proxy.getAsJsonObject().getAsJsonArray("peers").asList().stream())
                .flatMap(peer -> peer.getAsJsonObject().getAsJsonArray("snapshots").asList().stream())
                .map(snapshot -> snapshot.getAsJsonObject())
                .toList();
    }

    private static void awaitInFlight(RelayOptions relay, String direction) {
        await().untilAsserted(() -> assertThat(inFlight(relay)).anySatisfy(snapshot -> {
            assertThat(snapshot.get("direction").getAsString()).isEqualTo(direction);
            assertThat(snapshot.get("index").getAsString()).isEqualTo("42");
            assertThat(snapshot.get("bytes").getAsLong()).isGreaterThan(20_000);
        }));
    }

    private static void awaitCounts(Relay relay, long out, Map<String, Long> dropped) {
        await().untilAsserted(() -> assertThat(relay.traffic().of(B, A).types())
                .containsExactly(Map.entry(MessageType.MsgSnap, new TypeCounts(1, out, dropped))));
    }

    private static String awaitEvent(RelayOptions relay, String kind) {
        try (RawConnection api = RawConnection.to(relay.api().listen())) {
            api.send("GET /v1/events HTTP/1.0\nLast-Event-ID: 0000000000000000-0-0\n\n");
            StringBuilder events = new StringBuilder();
            while (events.indexOf("event: " + kind) < 0 || !events.toString().endsWith("}\n")) {
                events.append(api.text(1));
            }
            return events.substring(events.indexOf("event: " + kind));
        }
    }

    @Test
    void shouldResumeUploadWhenReceivingRelayRestarts() throws IOException {
        Relay first = start(besideA);
        Relay sender = start(besideB);
        setRate(50_000);
        RawConnection b = post();
        awaitInFlight(besideB, "to");
        awaitInFlight(besideA, "from");
        assertThat(posted).isEmpty();

        running.remove(first);
        first.close();
        Relay second = start(besideA);
        setRate(0);

        assertThat(b.headers()).startsWith("HTTP/1.1 204 ").contains("X-Etcd-Cluster-ID: cafe");
        assertThat(posted).containsExactly(BODY);
        assertThat(tappedAtA).containsExactly(MESSAGE);
        assertThat(awaitEvent(besideB, "snapshot-ended")).contains("\"succeeded\":true");
        awaitCounts(sender, 1, Map.of());
        awaitCounts(second, 1, Map.of());
        try (Stream<Path> files = Files.walk(besideA.storage().snapshotDir())) {
            assertThat(files).noneMatch(file -> file.getFileName().toString().startsWith("upload-"));
        }
    }

    @Test
    void shouldCompressUploadWhenEnabledOnBothRelays() {
        TransportSettings zstd =
                SETTINGS.withEncoding(new PeerEncoding(Checksums.AUTO, Optional.of(new ZstdCompression())));
        byte[] body = BODY.clone();
        Arrays.fill(body, 1024, body.length, (byte) 'x');
        RelayOptions sender = beside(B, Relays.freeUrl(), zstd, uplinkOfA);
        start(beside(A, uplinkOfA, zstd, targetOfA));
        start(sender);

        assertThat(post(body, body.length).headers()).startsWith("HTTP/1.1 204 ");

        assertThat(posted).containsExactly(body);
        JsonObject encoding = Relays.encoding(sender, B, "pipeline");
        assertThat(encoding.get("bytesBefore").getAsLong()).isGreaterThan(HALF);
        assertThat(encoding.get("bytesAfter").getAsLong()).isBetween(1L, HALF / 10L);
    }

    @Test
    void shouldRejectSnapshotWhenOtherFilesUseQuota() throws IOException {
        start(besideA);
        start(Relays.withQuota(besideB, BODY.length));
        Files.write(snapshotFile("other"), BODY);

        assertThat(post(BODY, 100).headers()).startsWith("HTTP/1.1 500 ");
        assertThat(posted).isEmpty();
    }

    @Test
    void shouldKeepPartialUploadUntilOutgoingSnapshotNeedsItsSpace() throws IOException {
        Path temporary = Files.createFile(snapshotFile("upload-1.tmp"));
        Path partial = Files.write(snapshotFile("upload-%016x-%016x-%016x-%016x.part".formatted(0xa, 0, 1, 100)), BODY);
        start(besideA);
        start(Relays.withQuota(besideB, BODY.length + HALF));
        await().until(() -> Files.notExists(temporary));
        assertThat(partial).exists();

        assertThat(post().headers()).startsWith("HTTP/1.1 204 ");

        assertThat(partial).doesNotExist();
    }

    @Test
    void shouldStopUploadAndKeepItsDataWhenSenderDisconnects() throws IOException {
        start(besideA);
        start(besideB);
        setRate(32 << 10);
        RawConnection b = post();
        awaitInFlight(besideA, "from");

        b.close();

        await().until(() -> inFlight(besideB).isEmpty());
        assertThat(posted).isEmpty();
        assertThat(besideA.storage().snapshotDir()).isDirectoryContaining("glob:**.part");
    }

    private Path snapshotFile(String name) throws IOException {
        return Files.createDirectories(besideB.storage().snapshotDir()).resolve(name);
    }

    private void setRate(int bytesPerSecond) {
        setRate(besideB, bytesPerSecond);
    }

    private static void setRate(RelayOptions relay, int bytesPerSecond) {
        String rate = "{\"bytesPerSecond\":" + bytesPerSecond + "}";
        try (RawConnection api = RawConnection.to(relay.api().listen())) {
            api.send("PUT /v1/snapshot-rate HTTP/1.0\nContent-Type: application/json\nContent-Length: " + rate.length()
                    + "\n\n" + rate);
            assertThat(api.headers()).contains(" 200 ");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "403, cannot process message from removed member, true, 403",
        "403, cannot process message from removed member, false, 409",
        "403, access denied, true, 500",
        "412, cluster ID mismatch, true, 412",
        "500, failed to save KV snapshot (full), true, 500"
    })
    void shouldForward403OnlyWhenMemberReportsRemoval(
            int memberStatus, String text, boolean isMember, int expectedStatus) {
        status = memberStatus;
        responseBody = text;
        sendsClusterId = isMember;
        Relay receiver = start(besideA);
        Relay sender = start(besideB);
        RawConnection b = post();

        assertThat(b.headers()).startsWith("HTTP/1.1 " + expectedStatus + " ");
        b.endOutput();
        assertThat(b.rest()).contains(text);
        // A response without a cluster ID is assumed to come from a proxy, so the snapshot is counted as in doubt
        // instead of rejected.
        for (Relay relay : List.of(sender, receiver)) {
            awaitCounts(relay, isMember ? 0 : 1, isMember ? Map.of("rejected", 1L) : Map.of());
        }
        assertThat(awaitEvent(besideB, "request-rejected")).contains("\"request\":\"snapshot\"");
    }

    @Test
    void shouldRespond507WhenSnapshotExceedsQuota() {
        start(Relays.withQuota(beside(A, uplinkOfA, SETTINGS, targetOfA), 1 << 20));
        start(besideB);

        assertThat(post().headers()).startsWith("HTTP/1.1 507 ");
        assertThat(posted).isEmpty();
    }

    /** The lack of space is at the other relay, or at its member, which responds like etcd. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotStoreNextSnapshotWhenFollowerIsFull(boolean isMemberFull) {
        status = 500;
        responseBody = "failed to save KV snapshot (write snap/tmp1: no space left on device)";
        start(isMemberFull ? besideA : Relays.withQuota(besideA, 1 << 20));
        start(besideB);
        assertThat(post().headers()).startsWith("HTTP/1.1 507 ");

        // A relay that stored the snapshot would respond with 507 again. A busy machine may let the pause pass.
        await().until(this::isClosedWithoutResponse);
    }

    private boolean isClosedWithoutResponse() {
        try {
            return post().status() == RawConnection.CLOSED;
        } catch (UncheckedIOException whileWriting) {
            RawConnection.requireDisconnect(whileWriting);
            return true;
        }
    }

    @Test
    void shouldRejectOfferWhenMemberWasJustFoundDown() {
        start(beside(A, uplinkOfA, SETTINGS, Relays.freeUrl()));
        start(besideB);

        // The first snapshot is uploaded, unless a dial has already failed.
        await().untilAsserted(() -> assertThat(post().headers()).startsWith("HTTP/1.1 503 "));
    }

    @Test
    void shouldCloseConnectionWhenReceivingRelayIsDown() {
        Relay sender = start(besideB);

        try {
            assertThat(post().isClosedByPeer()).isTrue();
        } catch (UncheckedIOException e) {
            // If a dial has already failed, the relay closes the connection while the data is still being written.
            assertThat(e).hasCauseInstanceOf(SocketException.class);
        }
        awaitCounts(sender, 0, Map.of("unreachable", 1L));
    }

    @Test
    void shouldNotPostSnapshotWhenSenderDisconnects() {
        start(besideA);
        start(besideB);
        RawConnection b = post(BODY, HALF);
        awaitInFlight(besideB, "from");

        b.reset();

        assertThat(awaitEvent(besideB, "snapshot-ended")).contains("\"succeeded\":false");
        assertThat(posted).isEmpty();
    }

    @Test
    void shouldRejectSnapshotWithWrongRecipient() {
        Relay sender = start(besideB);

        assertThat(post(body(MESSAGE.toBuilder().setTo(Relays.C.value()).build()), 100)
                        .headers())
                .startsWith("HTTP/1.1 412 ");
        awaitCounts(sender, 0, Map.of("to_mismatch", 1L));
    }

    @Test
    void shouldRejectUploadWithWrongWireType() {
        Relay receiver = start(besideA);
        JettyRaftTransport evil = SETTINGS.builder(B, Relays.CLUSTER).build(new RecordingCallback());
        running.add(0, evil);
        evil.addPeer(A, List.of(uplinkOfA), Dialect.PUSH);
        evil.start();
        Message termAsBytes = MESSAGE.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .mergeLengthDelimitedField(Message.TERM_FIELD_NUMBER, ByteString.EMPTY)
                        .build())
                .build();

        assertThat(evil.sendSnapshot(Envelope.of(termAsBytes), SnapshotSource.of(ByteString.copyFrom(new byte[1]))))
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .withMessageContaining("wrong wire type");
        awaitCounts(receiver, 0, Map.of("malformed", 1L));
        assertThat(tappedAtA).isEmpty();
        assertThat(posted).isEmpty();
    }

    @Test
    void shouldDropUploadWhenInterceptorRejectsIt() {
        start(Relays.intercepted(besideA, new Interceptor() {
            @Override
            public CompletionStage<Void> intercept(Chain chain) {
                return chain.proceed();
            }

            @Override
            public Optional<Rejection> interceptSnapshot(RoutedMessage snapshot, Direction direction) {
                return Optional.of(new Rejection("test", "dropped by the test"));
            }
        }));
        start(besideB);

        assertThat(post().headers()).startsWith("HTTP/1.1 409 ");
        assertThat(posted).isEmpty();
    }

    @Test
    void shouldRespond508WhenUplinkLoops() {
        URI itself = URI.create("http://localhost:" + frontendOfA.getPort());
        start(beside(B, Relays.freeUrl(), SETTINGS, itself));
        RawConnection b = post();

        assertThat(b.headers()).startsWith("HTTP/1.1 508 ");
        b.endOutput();
        assertThat(b.rest()).contains("forwarding loop detected");
    }

    @Test
    void shouldAcceptUploadsOnlyFromMembersOnUplink() {
        start(besideA);
        String offer = "POST /raft/snapshot/uploads HTTP/1.0\n" + Relays.CLUSTER_HEADERS;
        try (RawConnection frontend = RawConnection.to(frontendOfB);
                RawConnection uplink = RawConnection.to(uplinkOfA)) {
            assertThat(frontend.send(offer + "X-Server-From: a\nX-Raft-To: b\n\n")
                            .rest())
                    .contains("404 page not found");
            assertThat(uplink.send(offer + "X-Server-From: c\nX-Raft-To: a\nX-PeerURLs: http://127.0.0.1:1\n\n")
                            .rest())
                    .contains("error sender not found");
        }
    }

    /** The message would take minutes at the limit. */
    @Test
    void shouldLimitPostedMsgSnapOnlyOnUplink() {
        start(besideA);
        start(besideB);
        setRate(besideA, 32 << 10);
        setRate(besideB, 32 << 10);
        Message.Builder message = MESSAGE.toBuilder();
        message.getSnapshotBuilder().setData(ByteString.copyFrom(BODY).concat(ByteString.copyFrom(BODY)));
        byte[] body = message.build().toByteArray();

        try (RawConnection b = RawConnection.to(frontendOfA)) {
            b.send(Relays.headersOfB("POST /raft", body.length)).send(body);
            await().during(Duration.ofSeconds(2)).until(posted::isEmpty);
            setRate(besideB, 0);

            assertThat(b.headers()).contains(" 204 ");
        }
        assertThat(posted).containsExactly(body);
    }

    @Test
    void shouldUpdateSnapshotRateThroughApi() {
        start(besideB);

        setRate(50_000);

        assertThat(get(besideB, "/v1/snapshot-rate")).contains("50000");
    }
}
