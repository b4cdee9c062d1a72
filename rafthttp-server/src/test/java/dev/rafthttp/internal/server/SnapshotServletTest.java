package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.server.SnapshotPosts.MESSAGE;
import static dev.rafthttp.internal.server.SnapshotPosts.body;
import static dev.rafthttp.internal.server.SnapshotPosts.chunked;
import static dev.rafthttp.internal.server.SnapshotPosts.snapshot;
import static dev.rafthttp.internal.server.SnapshotPosts.withLength;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.internal.server.connector.SnapshotSlots;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests validation and storage of {@code POST /raft/snapshot}, including incomplete bodies. */
class SnapshotServletTest {
    private static final int LIMIT = 1 << 20;
    private static final byte[] SNAPSHOT_DATA = snapshotData();
    private static final byte[] BODY = body(MESSAGE, SNAPSHOT_DATA);
    private static final int HEADER_BYTES = BODY.length - SNAPSHOT_DATA.length;

    @TempDir
    private Path directory;

    private ReceivingMember member;
    private FileSnapshotStore store;

    private static byte[] snapshotData() {
        byte[] bytes = new byte[300_000];
        new Random(1).nextBytes(bytes);
        return bytes;
    }

    @BeforeEach
    void start() {
        member = new ReceivingMember(builder -> builder.maxMessageBytes(LIMIT));
        store = new FileSnapshotStore(directory);
        member.snapshots = store;
    }

    @AfterEach
    void close() {
        member.close();
    }

    private Set<String> stored() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return new TreeSet<>(
                    files.map(file -> file.getFileName().toString()).toList());
        }
    }

    private void assertNothingAccepted() throws IOException {
        assertThat(stored()).isEmpty();
        assertThat(member.raft.processed()).isEmpty();
    }

    private static Request post() {
        return withLength(BODY.length);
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

    @Test
    void shouldAcceptSnapshotCapturedFromEtcd() throws Exception {
        byte[] golden = SnapshotPosts.golden();
        int length = (int) ByteBuffer.wrap(golden).getLong();
        Message sent = Message.parseFrom(ByteBuffer.wrap(golden, Long.BYTES, length));
        member.close();
        member = new ReceivingMember(
                new MemberId(sent.getTo()),
                ReceivingMember.PEER,
                Dialect.ETCD,
                RelayHooks.NONE,
                builder -> builder.maxMessageBytes(LIMIT));
        member.joining = true;
        member.snapshots = store;
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunked().with(Protocol.SERVER_FROM, "8e9e05c52164694d").bytes());
            for (int from = 0; from < golden.length; from += 32 << 10) {
                peer.sendChunk(Arrays.copyOfRange(golden, from, Math.min(golden.length, from + (32 << 10))));
            }
            peer.endBody();

            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
        Message message = member.raft.processed().get(0);
        assertThat(message.toByteArray()).isEqualTo(Arrays.copyOfRange(golden, Long.BYTES, Long.BYTES + length));
        assertThat(message.getSnapshot().getMetadata().getIndex()).isEqualTo(100_001);
        assertThat(store.path(new Key(0, 6, 100_001))).hasSize(307_205);
        assertThat(HexFormat.of()
                        .formatHex(MessageDigest.getInstance("SHA-256")
                                .digest(Files.readAllBytes(store.path(new Key(0, 6, 100_001))))))
                .isEqualTo("fb6687f93e5ad51582ce84214f85d3af575fb9a1ddf5d85bd27ce9f1a51fe8c5");
        assertThat(member.introduced).containsKey(MemberId.parse("8e9e05c52164694d"));
    }

    @Test
    void shouldAcceptSnapshotWithContentLength() throws Exception {
        Response response = DialingPeer.exchange(member, post(), BODY);

        assertThat(response.status()).isEqualTo(204);
        assertThat(response.header(Protocol.CLUSTER_ID)).isEqualTo("cafe");
        assertThat(store.path(new Key(0, 6, 42))).hasBinaryContent(SNAPSHOT_DATA);
        assertThat(member.raft.processed()).containsExactly(MESSAGE);
        assertThat(member.snapshotOutcomes).containsExactly("received " + BODY.length);
        assertThat(member.peers.get(ReceivingMember.PEER).status().received()).isEqualTo(1);
    }

    @Test
    void shouldAcceptEmptySnapshotData() throws Exception {
        Response response = DialingPeer.exchange(member, withLength(HEADER_BYTES), Arrays.copyOf(BODY, HEADER_BYTES));

        assertThat(response.status()).isEqualTo(204);
        assertThat(store.path(new Key(0, 6, 42))).isEmptyFile();
    }

    @Test
    void shouldAcceptMultipleSnapshotsOnOneConnection() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            for (int i = 0; i < 3; i++) {
                peer.send(post().bytes());
                peer.send(BODY);
                assertThat(peer.readResponse().status()).isEqualTo(204);
            }
        }
        assertThat(member.raft.processed()).hasSize(3);
    }

    @Test
    void shouldSend100ContinueWhenExpected() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(post().with("Expect", "100-continue").bytes());
            assertThat(peer.readHeaders().status()).isEqualTo(100);
            peer.send(BODY);
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
    }

    @Test
    void shouldCountAbandonedSnapshotsUntilRaftAcceptsThem() throws Exception {
        member.raft.backpressure().holdWhen(message -> true);
        for (int i = 1; i <= SnapshotSlots.PER_SENDER; i++) {
            try (DialingPeer peer = new DialingPeer(member.url())) {
                peer.send(post().bytes());
                peer.send(BODY);
                int sent = i;
                await().until(() -> member.raft.backpressure().held() == sent);
            }
        }

        assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(503);
        member.raft.backpressure().release();
    }

    @Test
    void shouldRespondOnlyAfterRaftAccepts() throws Exception {
        member.raft.backpressure().holdWhen(message -> true);
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(post().bytes());
            peer.send(BODY);
            await().until(() -> member.raft.backpressure().held() == 1);
            assertThat(store.path(new Key(0, 6, 42))).hasBinaryContent(SNAPSHOT_DATA);
            assertThat(peer.hasResponse()).isFalse();

            member.raft.backpressure().release();
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
    }

    static Stream<Arguments> rejections() {
        byte[] append = body(Frames.message(MessageType.MsgApp, 7), SNAPSHOT_DATA);
        byte[] heartbeat =
                body(Message.newBuilder().setType(MessageType.MsgHeartbeat).build(), SNAPSHOT_DATA);
        byte[] noMessage = HexFormat.of().parseHex("0000000000000001" + "0f");
        return Stream.of(
                rejection("other method", new Request("GET", Protocol.SNAPSHOT_PATH), 405, "Method Not Allowed"),
                rejection("not running", post(), m -> m.running = false, 503, "transport not running"),
                rejection("no version", post().without(Protocol.SERVER_VERSION), 412, "incompatible version"),
                rejection(
                        "minimum above ours",
                        post().with(Protocol.MIN_CLUSTER_VERSION, "4.0.0"),
                        412,
                        "incompatible version"),
                rejection("other cluster", post().with(Protocol.CLUSTER_ID, "beef"), 412, "cluster ID mismatch"),
                rejection("no cluster", post().without(Protocol.CLUSTER_ID), 412, "cluster ID mismatch"),
                rejection(
                        "removed",
                        post(),
                        m -> m.raft.remove(ReceivingMember.PEER),
                        403,
                        "cannot process message from removed member"),
                rejection(
                        "message of a removed member",
                        post().without(Protocol.SERVER_FROM),
                        m -> m.raft.remove(ReceivingMember.PEER),
                        403,
                        "cannot process message from removed member"),
                rejection(
                        "encoded",
                        post().with("Content-Encoding", "gzip"),
                        415,
                        "Unsupported Media Type (Content-Encoding \"gzip\" is not supported)"),
                rejection("no snapshot", append, 400, "wrong raft message type"),
                rejection("link heartbeat", heartbeat, 400, "wrong raft message type"),
                rejection(
                        "for another member",
                        body(snapshot(42).setTo(9).build(), SNAPSHOT_DATA),
                        412,
                        "to field mismatch"),
                rejection(
                        "from another member",
                        body(snapshot(42).setFrom(9).build(), SNAPSHOT_DATA),
                        404,
                        "invalid from"),
                rejection("from ID 0", body(snapshot(42).clearFrom().build(), SNAPSHOT_DATA), 404, "invalid from"),
                rejection("sender without an ID", post().with(Protocol.SERVER_FROM, "b!"), 404, "invalid from"),
                rejection("unknown sender", post().with(Protocol.SERVER_FROM, "77"), 404, "error sender not found"),
                rejection("nothing", new byte[0], 400, "failed to decode raft message (EOF)"),
                rejection("part of the length", new byte[7], 400, "failed to decode raft message (unexpected EOF)"),
                rejection(
                        "part of the message",
                        Arrays.copyOf(BODY, HEADER_BYTES - 1),
                        400,
                        "failed to decode raft message (unexpected EOF)"),
                rejection("length only", Arrays.copyOf(BODY, 8), 400, "failed to decode raft message (unexpected EOF)"),
                rejection(
                        "length above the limit",
                        HexFormat.of().parseHex("0000000000100001" + "1007"),
                        400,
                        "failed to decode raft message (rafthttp: error limit exceeded)"),
                rejection(
                        "length below zero",
                        HexFormat.of().parseHex("ffffffffffffffff" + "1007"),
                        400,
                        "failed to decode raft message (rafthttp: error limit exceeded)"),
                rejection(
                        "no message",
                        noMessage,
                        400,
                        "failed to decode raft message (Protocol message tag had invalid wire type.)"),
                rejection(
                        "message with the end of a group",
                        HexFormat.of().parseHex("0000000000000003" + "0807" + "0c"),
                        400,
                        "failed to decode raft message (Protocol message end-group tag did not match expected tag.)"),
                rejection(
                        "Raft failed",
                        post(),
                        m -> m.raft.onProcess(message -> {
                            throw new IllegalStateException("no\nleader");
                        }),
                        500,
                        "failed to process raft message (no leader)"),
                rejection(
                        "disk full",
                        post(),
                        receiving((message, snapshotData) -> {
                            throw new IOException("disk full");
                        }),
                        500,
                        "failed to save KV snapshot (disk full)"),
                rejection(
                        "next hop reports removal",
                        post(),
                        receiving((message, snapshotData) -> {
                            throw new RemovedMemberException(ReceivingMember.PEER, "removed");
                        }),
                        403,
                        "cannot process message from removed member"),
                rejection(
                        "next hop reports cluster mismatch",
                        post(),
                        receiving((message, snapshotData) -> {
                            throw new PeerException(FailureReason.WRONG_MEMBER, "another");
                        }),
                        412,
                        "cluster ID mismatch"),
                rejection(
                        "next hop reports incompatible version",
                        post(),
                        receiving((message, snapshotData) -> {
                            throw new PeerException(FailureReason.INCOMPATIBLE, "old");
                        }),
                        412,
                        "incompatible version"));
    }

    private static Consumer<ReceivingMember> receiving(TestReceiver.Action action) {
        return member -> member.snapshots =
                new TestReceiver(Objects.requireNonNull(member.snapshots).directory(), action);
    }

    private static Arguments rejection(String what, Request request, int status, String expectedBody) {
        return rejection(what, request, member -> {}, status, expectedBody);
    }

    private static Arguments rejection(String what, byte[] body, int status, String expectedBody) {
        return Arguments.of(
                what, withLength(body.length), (Consumer<ReceivingMember>) member -> {}, body, status, expectedBody);
    }

    private static Arguments rejection(
            String what, Request request, Consumer<ReceivingMember> given, int status, String expectedBody) {
        return Arguments.of(what, request, given, BODY, status, expectedBody);
    }

    @ParameterizedTest(name = "{0}: {4} {5}")
    @MethodSource("rejections")
    void shouldRejectInvalidSnapshotWithEtcdResponse(
            String what, Request request, Consumer<ReceivingMember> given, byte[] body, int status, String expectedBody)
            throws Exception {
        given.accept(member);

        Response response = DialingPeer.exchange(member, request, body);

        assertThat(response.status()).isEqualTo(status);
        assertThat(response.body()).isEqualTo(expectedBody + "\n");
        assertThat(response.header("Content-Type")).isEqualTo("text/plain;charset=utf-8");
        assertThat(response.header("Allow")).isEqualTo(status == 405 ? "POST" : null);
        assertThat(response.header("X-Etcd-Cluster-ID")).isEqualTo(status == 405 ? null : "cafe");
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldCountAndDiscardMisaddressedSnapshot() throws Exception {
        byte[] body = body(snapshot(42).setTo(9).build(), SNAPSHOT_DATA);

        DialingPeer.exchange(member, withLength(body.length), body);

        assertThat(member.dropped()).containsExactly(Map.entry(DropReason.TO_MISMATCH, 1L));
        assertThat(member.snapshotOutcomes).isEmpty();
        assertNothingAccepted();
    }

    @Test
    void shouldRejectSnapshotWhenStoreFails() throws Exception {
        Files.delete(directory);
        Files.createFile(directory);

        Response response = DialingPeer.exchange(member, post(), BODY);

        assertThat(response.status()).isEqualTo(500);
        assertThat(response.body())
                .startsWith("failed to save KV snapshot (")
                .contains(store.directory().toString());
        assertThat(member.raft.processed()).isEmpty();
        assertThat(member.snapshotOutcomes).containsExactly("failed " + HEADER_BYTES);
        Files.delete(directory);
        Files.createDirectory(directory);
    }

    /**
     * Asserts that a truncated snapshot was discarded. A failure is reported only if the server received the complete
     * message that precedes the data.
     */
    private void assertTruncatedSnapshotDiscarded(int sent) throws IOException {
        await().until(() -> member.connections() == 0);
        if (sent >= HEADER_BYTES) {
            await().untilAsserted(() -> assertThat(member.snapshotOutcomes)
                    .singleElement()
                    .asString()
                    .startsWith("failed "));
        }
        assertNothingAccepted();
    }

    static Stream<Integer> truncations() {
        return Stream.of(
                0,
                1,
                7,
                8,
                9,
                HEADER_BYTES - 1,
                HEADER_BYTES,
                HEADER_BYTES + 1,
                HEADER_BYTES + (64 << 10),
                BODY.length - 1);
    }

    @ParameterizedTest
    @MethodSource("truncations")
    void shouldDiscardTruncatedFixedLengthBody(int sent) throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(post().bytes());
            peer.send(Arrays.copyOf(BODY, sent));
            await().until(() -> member.connections() == 1);
        }
        assertTruncatedSnapshotDiscarded(sent);
    }

    @ParameterizedTest
    @MethodSource("truncations")
    void shouldDiscardBodyTruncatedBetweenChunks(int sent) throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunked().bytes());
            if (sent > 0) {
                peer.sendChunk(Arrays.copyOf(BODY, sent));
            }
            await().until(() -> member.connections() == 1);
        }
        assertTruncatedSnapshotDiscarded(sent);
    }

    /** Truncates the body within chunk data, within a chunk length, and at the last chunk. */
    @ParameterizedTest
    @ValueSource(strings = {"ff\r\nabc", "f", "5\r\nabcde", "5\r\nabcde\r\n0"})
    void shouldDiscardBodyTruncatedWithinChunk(String end) throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunked().bytes());
            peer.sendChunk(BODY);
            peer.send(end);
            await().until(() -> member.connections() == 1);
        }
        assertTruncatedSnapshotDiscarded(BODY.length);
    }

    @Test
    void shouldRejectMalformedChunkedEncoding() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunked().bytes());
            peer.sendChunk(BODY);
            peer.send("no chunk\r\n");

            assertThat(peer.readResponse().status()).isEqualTo(500);
        }
        assertNothingAccepted();
    }

    @Test
    void shouldRejectAndCleanUpWhenDataExceedsQuota() throws Exception {
        member.snapshots = new FileSnapshotStore(directory, SNAPSHOT_DATA.length - 1);

        Response response = DialingPeer.exchange(member, post(), BODY);

        assertThat(response.status()).isEqualTo(500);
        assertThat(response.body()).startsWith("failed to save KV snapshot (").contains("more bytes needed");
        assertNothingAccepted();
    }

    @Test
    void shouldKeepStoredSnapshotWhenDuplicateIsTruncated() throws Exception {
        DialingPeer.exchange(member, post(), BODY);
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(post().bytes());
            peer.send(Arrays.copyOf(BODY, HEADER_BYTES + 5));
        }

        await().until(() -> member.snapshotOutcomes.size() == 2);
        assertThat(stored()).hasSize(1);
        assertThat(store.path(new Key(0, 6, 42))).hasBinaryContent(SNAPSHOT_DATA);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
    void shouldLetOnlyOwnerReadStoredSnapshot() throws Exception {
        DialingPeer.exchange(member, post(), BODY);

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(store.path(new Key(0, 6, 42)))))
                .isEqualTo("rw-------");
    }

    @Test
    void shouldCloseIdleConnectionAfterRejection() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(chunked().with(Protocol.CLUSTER_ID, "beef").bytes());
            assertThat(peer.readResponse().status()).isEqualTo(412);

            peer.readToEndOfConnection();
        }
    }

    @Test
    void shouldRejectSnapshotAbovePerSenderLimit() throws Exception {
        List<DialingPeer> slow = new ArrayList<>();
        try {
            for (int i = 0; i < SnapshotSlots.PER_SENDER; i++) {
                DialingPeer peer = new DialingPeer(member.url());
                slow.add(peer);
                peer.send(post().bytes());
                peer.send(Arrays.copyOf(BODY, HEADER_BYTES));
            }
            await().until(() -> stored().size() == SnapshotSlots.PER_SENDER);

            Response response = DialingPeer.exchange(member, post(), BODY);
            assertThat(response.status()).isEqualTo(503);
            assertThat(response.body()).isEqualTo("too many snapshots are being received\n");
            byte[] vote = Frames.message(MessageType.MsgVote, 7).toByteArray();
            assertThat(DialingPeer.exchange(member, Request.post(vote.length), vote)
                            .status())
                    .isEqualTo(204);
        } finally {
            for (DialingPeer peer : slow) {
                peer.close();
            }
        }
        await().until(() -> DialingPeer.exchange(member, post(), BODY).status() == 204);
    }

    /** The declared lengths far exceed the test JVM's heap. */
    @Test
    void shouldReserveMemoryOnlyForReceivedBytes() throws Exception {
        member.close();
        member = new ReceivingMember(builder -> builder.maxMessageBytes(1 << 30));
        List<DialingPeer> slow = new ArrayList<>();
        try {
            for (int i = 1; i < SnapshotSlots.PER_SENDER; i++) {
                DialingPeer peer = new DialingPeer(member.url());
                slow.add(peer);
                peer.send(chunked().bytes());
                peer.sendChunk(HexFormat.of().parseHex("0000000040000000" + "1007"));
            }
            member.snapshots = store;
            assertThat(DialingPeer.exchange(member, post(), BODY).status()).isEqualTo(204);
        } finally {
            for (DialingPeer peer : slow) {
                peer.close();
            }
        }
    }

    @Test
    void shouldAcceptLargeMessageWithSnapshotData() throws Exception {
        Message large = snapshot(43)
                .setContext(ByteString.copyFrom(new byte[LIMIT - 1000]))
                .build();
        byte[] body = body(large, SNAPSHOT_DATA);

        assertThat(DialingPeer.exchange(member, withLength(body.length), body).status())
                .isEqualTo(204);

        assertThat(member.raft.processed()).containsExactly(large);
        assertThat(store.path(new Key(0, 6, 43))).hasBinaryContent(SNAPSHOT_DATA);
    }
}
