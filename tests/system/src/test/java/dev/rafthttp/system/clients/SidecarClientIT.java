package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.sidecarclient.SnapshotEvent;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the Java client against two sidecars. Sidecar b requires a token. */
class SidecarClientIT extends SidecarFixture {
    private static final ClusterId CLUSTER = ClusterId.parse("cafe");

    private final RecordingCallback raftA = new RecordingCallback();
    private final RecordingCallback raftB = new RecordingCallback();
    private final byte[] snapshotData = new byte[3 << 20];
    private final List<SnapshotEvent> progress = new CopyOnWriteArrayList<>();
    private Sidecar sidecarA;
    private SidecarClient a;
    private SidecarClient b;

    @BeforeEach
    void start() throws IOException {
        new Random(20261130).nextBytes(snapshotData);
        TokenFile token = TokenFile.read(Files.writeString(directory.resolve("token"), "secret\n"));
        sidecarA = a();
        startWithoutNode(Sidecars.options(
                Sidecars.B, peerB, Sidecars.A, peerA, nodeB, directory, Optional.empty(), Optional.of(token)));
        a = started(client(nodeA, Sidecars.A, raftA).snapshotProgress(progress::add));
        b = started(client(nodeB, Sidecars.B, raftB)
                .token("secret")
                .separateSnapshots((snapshot, bytes) -> raftB.process(snapshot)));
        await().until(() ->
                a.isConnected() && b.isConnected() && a.isReachable(Sidecars.B) && b.isReachable(Sidecars.A));
        awaitStreams();
    }

    @Test
    void shouldDeliverMessagesInOrderBetweenClients() {
        List<Message> messages =
                LongStream.rangeClosed(1, 1000).mapToObj(Sidecars::message).toList();

        messages.forEach(a::send);

        await().until(() -> raftB.processed().size() == messages.size());
        assertThat(raftB.processed()).isEqualTo(messages);
        assertThat(a.dropped()).isZero();
    }

    @Test
    void shouldDeliverSnapshotDataAndReportSuccess() throws Exception {
        a.sendSnapshot(Envelope.of(snapshot(Sidecars.B)), new ByteArrayInputStream(snapshotData));

        await().until(() -> raftB.processed().size() == 1);
        assertThat(raftB.processed()).containsExactly(snapshot(Sidecars.B));
        try (InputStream received = b.readSnapshot(0, 7, 1200)) {
            assertThat(received.readAllBytes()).isEqualTo(snapshotData);
        }
        await().until(() -> !raftA.snapshots().isEmpty());
        assertThat(raftA.snapshots()).containsExactly(new SnapshotReport(Sidecars.B, SnapshotStatus.FINISH));
        assertThat(b.deleteSnapshot(0, 7, 1200)).isTrue();
        assertThat(b.deleteSnapshot(0, 7, 1200)).isFalse();
        assertThatThrownBy(() -> b.readSnapshot(0, 7, 1200))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("server responded with 404")
                .hasMessageContaining("7-1200");
    }

    @Test
    void shouldSendSnapshotFileAndReportProgress() throws Exception {
        Path file =
                Files.write(Files.createDirectory(directory.resolve("sources")).resolve("7.db"), snapshotData);
        a.setSnapshotRate(1L << 30);

        a.sendSnapshotFile(Envelope.of(snapshot(Sidecars.B)), "7.db");
        Files.delete(file);

        await().until(() -> progress.stream().anyMatch(event -> event.state().equals("finished")));
        assertThat(progress).last().returns((long) snapshotData.length, SnapshotEvent::bytes);
        await().untilAsserted(() ->
                assertThat(raftA.snapshots()).containsExactly(new SnapshotReport(Sidecars.B, SnapshotStatus.FINISH)));
        try (InputStream received = b.readSnapshot(0, 7, 1200)) {
            assertThat(received.readAllBytes()).isEqualTo(snapshotData);
        }
        assertThatThrownBy(() -> a.sendSnapshotFile(Envelope.of(snapshot(Sidecars.B)), "../token"))
                .hasMessageContaining("server responded with 400");
        assertThatThrownBy(() -> a.setSnapshotRate(1)).hasMessageContaining("server responded with 400");
        assertThat(json(get(nodeA.resolve("/v1/snapshot-rate")))
                        .get("bytesPerSecond")
                        .getAsLong())
                .isEqualTo(1L << 30);
    }

    @Test
    void shouldFailSnapshotWhenPeerIsUnknown() {
        assertThatThrownBy(() -> a.sendSnapshot(
                        Envelope.of(snapshot(MemberId.parse("c"))), new ByteArrayInputStream(snapshotData)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("server responded with 404")
                .hasMessageContaining("unknown_peer");
        await().untilAsserted(() -> assertThat(raftA.snapshots())
                .containsExactly(new RecordingCallback.SnapshotReport(MemberId.parse("c"), SnapshotStatus.FAILURE)));
    }

    @Test
    void shouldDropMessagesWhenSidecarIsClosed() {
        sidecarA.close();

        await().until(() -> !a.isConnected() && !a.isReachable(Sidecars.B));
        await().untilAsserted(() -> {
            long before = a.dropped();
            a.send(Sidecars.message(1));
            assertThat(a.dropped()).isEqualTo(before + 1);
        });
        assertThatThrownBy(a::status).isInstanceOf(IOException.class);
    }

    @Test
    void shouldEmbedSnapshotDataInMessageByDefault() throws Exception {
        Message.Builder snapshot = snapshot(Sidecars.A).toBuilder().setFrom(Sidecars.B.value());

        b.sendSnapshot(Envelope.of(snapshot.build()), new ByteArrayInputStream(snapshotData));

        snapshot.getSnapshotBuilder().setData(ByteString.copyFrom(snapshotData));
        await().until(() -> !raftA.processed().isEmpty());
        assertThat(raftA.processed()).containsExactly(snapshot.build());
    }

    @Test
    void shouldSetValidPeersAndRejectInvalidUrl() throws Exception {
        MemberId c = MemberId.parse("c");

        a.setPeers(Map.of(Sidecars.A, List.of(peerA), c, List.of(peerB)), Set.of())
                .get();

        assertThat(a.status().peers()).containsExactly(c);
        assertThatThrownBy(a.setPeers(Map.of(c, List.of(URI.create("ftp://c"))), Set.of())::get)
                .hasCauseInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void shouldReturnMemberClusterAndActivePeersInStatus() throws Exception {
        assertThat(a.status().member()).isEqualTo(Sidecars.A);
        assertThat(a.status().cluster()).isEqualTo(CLUSTER);
        assertThat(a.status().active()).containsExactly(Sidecars.B);
    }

    private static SidecarClient.Builder client(URI node, MemberId member, RecordingCallback raft) {
        return SidecarClient.builder(node, member, CLUSTER, raft);
    }

    private SidecarClient started(SidecarClient.Builder builder) {
        SidecarClient client = builder.build();
        running.add(0, client);
        client.start();
        return client;
    }

    private static Message snapshot(MemberId to) {
        Message.Builder message = Sidecars.message(0).toBuilder()
                .setType(MessageType.MsgSnap)
                .clearIndex()
                .setTo(to.value());
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(7).setIndex(1200);
        return message.build();
    }
}
