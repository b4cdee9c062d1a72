package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests multiple groups over one pair of sidecars. Replica 1 is on member a, and replica 2 on member b. */
class SidecarGroupsIT extends SidecarFixture {
    private static final String FRAMES = "application/octet-stream";
    private static final String JSON = "application/json";
    private static final Message HEARTBEAT = Message.newBuilder()
            .setType(MessageType.MsgHeartbeat)
            .setFrom(1)
            .setTo(2)
            .setTerm(3)
            .build();
    private static final Message SNAPSHOT = HEARTBEAT.toBuilder()
            .setType(MessageType.MsgSnap)
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(3).setIndex(9)))
            .build();

    @BeforeEach
    void startSidecars() {
        aWithExperiments();
        bWithoutNode();
    }

    private DataInputStream attachB() {
        DataInputStream in = attach(nodeB);
        awaitStreams();
        return in;
    }

    /** Builds the frame by hand from the documented format, independently of the encoder. */
    private static byte[] frame(long group, Message message) {
        return join(
                utf8("ENVELOPE"),
                ByteBuffer.allocate(16).putLong(group).putLong(0xb).array(),
                Sidecars.frame(message));
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static Envelope nextInGroup(DataInputStream in) throws IOException {
        assertThat(in.readNBytes(8)).isEqualTo(utf8("ENVELOPE"));
        long group = in.readLong();
        assertThat(in.readLong()).isEqualTo(0xa);
        return new Envelope(Sidecars.A, group, next(in));
    }

    private HttpResponse<String> postJson(String text) throws Exception {
        return request("POST", nodeA.resolve("/v1/messages"), JSON, utf8(text));
    }

    private BufferedReader events(URI node) throws Exception {
        return lines(node.resolve("/v1/events"));
    }

    @Test
    void shouldDeliverGroupedAndUngroupedMessagesAsJson() throws Exception {
        BufferedReader atB = lines(nodeB.resolve("/v1/messages"), "Accept", JSON);
        awaitStreams();

        postJson(
                "{\"group\":\"18446744073709551615\",\"member\":\"11\",\"type\":\"MsgVote\",\"from\":\"1\",\"to\":\"2\"}");
        assertThat(atB.readLine())
                .isEqualTo(
                        "{\"group\":\"18446744073709551615\",\"member\":\"10\",\"type\":\"MsgVote\",\"to\":\"2\",\"from\":\"1\"}");
        postJson("{\"group\":7,\"type\":\"MsgVote\",\"from\":\"10\",\"to\":\"11\"}");
        assertThat(atB.readLine()).startsWith("{\"group\":\"7\",\"member\":\"10\",");
        postJson("{\"group\":0,\"type\":\"MsgVote\",\"from\":\"10\",\"to\":\"11\"}");
        assertThat(atB.readLine()).isEqualTo("{\"type\":\"MsgVote\",\"to\":\"11\",\"from\":\"10\"}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "group":-1,"to":"11"            | 400 | expected a decimal number below 2^64
            "group":"7","member":"b"        | 400 | expected a decimal number below 2^64
            "group":"7"                     | 200 | unknown peer 0
            "member":"11","to":"2"          | 200 | from_mismatch
            "group":"7","to":"2"            | 200 | unknown peer 2
            """)
    void shouldReportCauseWhenEnvelopeIsInvalid(String fields, int status, String text) throws Exception {
        HttpResponse<String> response = postJson("{\"type\":\"MsgVote\"," + fields + "}");

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.body()).contains(text);
    }

    @Test
    void shouldDropFrameWithoutRecipient() throws Exception {
        attachB();
        HttpResponse<String> response = post(join(
                frame(7, HEARTBEAT),
                utf8("ENVELOPE"),
                ByteBuffer.allocate(16).putLong(7).array(),
                Sidecars.frame(HEARTBEAT.toBuilder().clearTo().build())));

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.body()).contains("offset 40", "no recipient", "\"accepted\": 1");
    }

    @Test
    void shouldBufferTenThousandHeartbeatsWhenNodeIsStalled() throws Exception {
        DataInputStream atB = attachB();
        byte[] round = join(LongStream.rangeClosed(1, 10_000)
                .mapToObj(group -> frame(group, HEARTBEAT))
                .toArray(byte[][]::new));

        assertThat(json(post(round)).get("accepted").getAsInt()).isEqualTo(10_000);

        await().atMost(AWAIT_TIMEOUT)
                .until(() -> firstPeerOf(nodeB).get("received").getAsLong() == 10_000);
        Set<Long> groups = new HashSet<>();
        for (int i = 0; i < 10_000; i++) {
            Envelope envelope = nextInGroup(atB);
            assertThat(envelope.message()).isEqualTo(HEARTBEAT);
            groups.add(envelope.group());
        }
        assertThat(groups).hasSize(10_000);
    }

    @Test
    void shouldDropOnlyMessagesOfFloodingGroup() throws Exception {
        DataInputStream atB = attachB();
        BufferedReader events = events(nodeA);
        Message append = HEARTBEAT.toBuilder().setType(MessageType.MsgApp).build();
        byte[] large = frame(
                7,
                append.toBuilder()
                        .setContext(ByteString.copyFrom(new byte[1 << 20]))
                        .build());
        // Node b is not reading, so these messages eventually exceed the inbox limit for the group.
        for (long sent = 1; !firstPeerOf(nodeB).toString().contains("backlog_full"); sent++) {
            post(large);
            long expected = sent;
            await().atMost(AWAIT_TIMEOUT)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> firstPeerOf(nodeB).get("received").getAsLong() == expected);
        }

        JsonObject event = awaitEvent(events, "groups-dropped");
        assertThat(event.get("peer").getAsString()).isEqualTo("b");
        assertThat(event.get("reason").getAsString()).isEqualTo("backlog_full");
        assertThat(event.getAsJsonArray("groups"))
                .extracting(JsonElement::getAsString)
                .containsExactly("7");

        long before = firstPeerOf(nodeB).get("received").getAsLong();
        assertThat(json(post(join(frame(8, append), frame(9, HEARTBEAT))))
                        .get("accepted")
                        .getAsInt())
                .isEqualTo(2);
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> firstPeerOf(nodeB).get("received").getAsLong() >= before + 2);
        Set<Long> groups = new HashSet<>();
        while (groups.size() < 3) {
            groups.add(nextInGroup(atB).group());
        }
        assertThat(groups).containsOnly(7L, 8L, 9L);
    }

    @Test
    void shouldNotifySendingGroupWhenNodeReportsOverflow() throws Exception {
        attachB();
        BufferedReader events = events(nodeA);

        request(
                "POST",
                nodeB.resolve("/v1/messages"),
                FRAMES,
                join(
                        utf8("OVERFLOW"),
                        ByteBuffer.allocate(16).putLong(7).putLong(0xa).array()));

        assertThat(awaitEvent(events, "groups-dropped").toString())
                .contains("\"reason\":\"backlog_full\",\"groups\":[\"7\"]");
    }

    @Test
    void shouldStoreSnapshotsSeparatelyForEachGroup() throws Exception {
        BufferedReader events = events(nodeA);
        DataInputStream atB = attachB();
        URI snapshots = nodeA.resolve("/v1/snapshots");

        for (long group : new long[] {7, 8}) {
            HttpResponse<String> posted =
                    request("POST", snapshots, FRAMES, join(frame(group, SNAPSHOT), utf8("of " + group)));
            assertThat(json(posted).get("id").getAsString()).isEqualTo("b-" + group + "-3-9");
            assertThat(skipDataMarker(atB)).isEqualTo(4);
            assertThat(nextInGroup(atB)).isEqualTo(new Envelope(Sidecars.A, group, SNAPSHOT));
            assertThat(awaitEvent(events, "snapshot-status").toString())
                    .contains("\"peer\":\"b\",\"status\":\"finish\",\"group\":\"" + group + "\",\"replica\":\"2\"");
        }
        assertThat(get(nodeB.resolve("/v1/snapshots/3-9")).statusCode()).isEqualTo(404);
        Message ungrouped = SNAPSHOT.toBuilder().setFrom(0xa).setTo(0xb).build();
        request("POST", snapshots, FRAMES, join(Sidecars.frame(ungrouped), utf8("of none")));
        assertThat(nextWithData(atB)).isEqualTo(ungrouped);

        assertThat(json(get(nodeB.resolve("/v1/snapshots"))).getAsJsonArray("snapshots"))
                .extracting(each -> each.getAsJsonObject().get("id").getAsString())
                .containsExactly("3-9", "7-3-9", "8-3-9");
        assertThat(get(nodeB.resolve("/v1/snapshots/7-3-9")).body()).isEqualTo("of 7");
        assertThat(request("DELETE", nodeB.resolve("/v1/snapshots/7-3-9"), FRAMES, new byte[0])
                        .statusCode())
                .isEqualTo(204);
        assertThat(get(nodeB.resolve("/v1/snapshots/7-3-9")).statusCode()).isEqualTo(404);
        assertThat(get(nodeB.resolve("/v1/snapshots/8-3-9")).body()).isEqualTo("of 8");
        assertThat(get(nodeB.resolve("/v1/snapshots/3-9")).body()).isEqualTo("of none");
    }

    @Test
    void shouldQueueGroupSnapshotsWhenRateLimited() throws Exception {
        attachB();
        Files.write(Files.createDirectories(directory.resolve("sources")).resolve("data"), new byte[32 << 10]);
        URI rate = nodeA.resolve("/v1/snapshot-rate");
        request("PUT", rate, JSON, utf8("{\"bytesPerSecond\":32768}"));

        for (int group = 1; group <= 40; group++) {
            assertThat(request("POST", nodeA.resolve("/v1/snapshots?file=data"), FRAMES, frame(group, SNAPSHOT))
                            .statusCode())
                    .isEqualTo(202);
        }
        request("PUT", rate, JSON, utf8("{\"bytesPerSecond\":0}"));

        await().atMost(AWAIT_TIMEOUT)
                .until(() -> json(get(nodeB.resolve("/v1/snapshots")))
                                .getAsJsonArray("snapshots")
                                .size()
                        == 40);
    }

    @Test
    void shouldFilterTapAndFaultsByGroupAndMember() throws Exception {
        BufferedReader tap = lines(nodeA.resolve("/v1/tap?group=8&to=b"));
        DataInputStream atB = attachB();
        request(
                "PUT",
                nodeA.resolve("/v1/faults"),
                JSON,
                utf8("{\"rules\":[{\"action\":\"drop\",\"group\":\"7\",\"from\":\"a\",\"to\":\"b\"}]}"));

        post(join(frame(7, HEARTBEAT), frame(8, HEARTBEAT)));

        assertThat(nextInGroup(atB).group()).isEqualTo(8);
        assertThat(tap.readLine()).contains("a → b").endsWith("group 8  replicas 1 → 2");
        assertThat(get(nodeA.resolve("/v1/faults")).body()).contains("\"group\": \"7\"", "\"applied\": 1");
    }

    @Test
    void shouldDetectTwoLeadersOnlyWithinSameGroup() throws Exception {
        attachB();
        Message fromOtherReplica = HEARTBEAT.toBuilder().setFrom(5).build();

        post(join(frame(7, HEARTBEAT), frame(8, fromOtherReplica), frame(8, HEARTBEAT)));

        assertThat(json(get(nodeA.resolve("/v1/safety"))).getAsJsonArray("violations"))
                .extracting(each -> each.getAsJsonObject().get("group").getAsString())
                .containsExactly("8");
    }

    @Test
    void shouldCountGroupsInStatusButNotLabelMetricsByGroup() throws Exception {
        attachB();
        post(frame(7002, HEARTBEAT.toBuilder().setType(MessageType.MsgProp).build()));

        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> {
            post(join(frame(7001, HEARTBEAT), frame(7002, HEARTBEAT)));
            assertThat(json(get(nodeA.resolve("/v1/status")))
                            .getAsJsonObject("raft")
                            .get("groups")
                            .toString())
                    .contains("\"count\":2");
        });
        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(get(nodeA.resolve("/metrics")).body())
                        .containsPattern(
                                "rafthttp_sent_messages_total\\{[^}]*lane=\"msgapp\"[^}]*type=\"MsgProp\"[^}]*} 1")
                        .doesNotContain("group=\""));
    }

    /** Records all callbacks. */
    private static final class Node implements RaftCallback {
        private final BlockingQueue<Object> reported = new LinkedBlockingQueue<>();

        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            reported.add(envelope);
            return ACCEPTED;
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            reported.add(List.of(snapshot, status));
        }
    }

    private SidecarClient client(URI url, MemberId member, Node node) {
        SidecarClient client = SidecarClient.builder(url, member, ClusterId.parse("cafe"), node)
                .separateSnapshots((snapshot, bytes) -> node.process(snapshot))
                .build();
        running.add(0, client);
        client.start();
        await().atMost(AWAIT_TIMEOUT).until(client::isConnected);
        return client;
    }

    @Test
    void shouldDeliverGroupMessagesAndSnapshotsWithJavaClient() throws Exception {
        Node atA = new Node();
        Node atB = new Node();
        SidecarClient a = client(nodeA, Sidecars.A, atA);
        SidecarClient b = client(nodeB, Sidecars.B, atB);
        awaitStreams();

        a.send(new Envelope(Sidecars.B, -1, HEARTBEAT));
        assertThat(atB.reported.take()).isEqualTo(new Envelope(Sidecars.A, -1, HEARTBEAT));

        Envelope small = new Envelope(Sidecars.B, 6, SNAPSHOT);
        a.send(small);
        assertThat(atB.reported.take()).isEqualTo(new Envelope(Sidecars.A, 6, SNAPSHOT));
        assertThat(atA.reported.take()).isEqualTo(List.of(small, SnapshotStatus.FINISH));

        Envelope large = new Envelope(Sidecars.B, 7, SNAPSHOT);
        a.sendSnapshot(large, new ByteArrayInputStream(utf8("of 7")));
        assertThat(atB.reported.take()).isEqualTo(new Envelope(Sidecars.A, 7, SNAPSHOT));
        assertThat(atA.reported.take()).isEqualTo(List.of(large, SnapshotStatus.FINISH));
        try (InputStream data = b.readSnapshot(7, 3, 9)) {
            assertThat(data).hasContent("of 7");
        }
        assertThat(b.deleteSnapshot(0, 3, 9)).isFalse();
        assertThat(b.deleteSnapshot(7, 3, 9)).isTrue();
    }
}
