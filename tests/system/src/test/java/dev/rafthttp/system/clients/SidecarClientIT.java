package dev.rafthttp.system.clients;

import static dev.rafthttp.sidecar.fixture.Sidecars.A;
import static dev.rafthttp.sidecar.fixture.Sidecars.B;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.ClusterMember;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what only the Java client offers, against two in-process sidecars. Only node a has a snapshot handler. */
class SidecarClientIT extends SidecarFixture {
    private static final Message WHOLE = Sidecars.snapshot(3 << 20);
    private static final ByteString DATA = WHOLE.getSnapshot().getData();
    private static final Message WITHOUT_DATA = WHOLE.toBuilder()
            .setSnapshot(WHOLE.getSnapshot().toBuilder().clearData())
            .build();

    private final RecordingCallback raftA = new RecordingCallback();
    private final RecordingCallback raftB = new RecordingCallback();
    private final List<ByteString> stored = new CopyOnWriteArrayList<>();
    private SidecarClient a;
    private SidecarClient b;

    @BeforeEach
    void start() {
        start(optionsOfA());
        start(optionsOfB());
        a = started(
                SidecarClient.builder(nodeA, A, Sidecars.CLUSTER).snapshotHandler((snapshot, data, size) -> {
                    ByteString.Output copy = ByteString.newOutput();
                    copy.write(data.readNBytes(10));
                    assertThat(data.transferTo(copy)).isEqualTo(size - 10);
                    assertThat(data.read()).isEqualTo(-1);
                    stored.add(copy.toByteString());
                    return snapshot;
                }),
                raftA);
        b = started(SidecarClient.builder(nodeB, B, Sidecars.CLUSTER), raftB);
        await().until(() -> a.isConnected() && b.isConnected());
        awaitStreams(nodeA);
        awaitStreams(nodeB);
    }

    @Test
    void shouldPassSeparateDataToHandlerAndReportSuccess() throws IOException {
        Message snapshot =
                WITHOUT_DATA.toBuilder().setFrom(B.value()).setTo(A.value()).build();
        SnapshotSource file = SnapshotSource.of(Files.write(directory.resolve("7.db"), DATA.toByteArray()));

        assertThat(b.sendSnapshot(Envelope.of(snapshot), file)).succeedsWithin(AWAIT_TIMEOUT);

        assertThat(stored).containsExactly(DATA);
        assertThat(raftA.processed()).containsExactly(snapshot);
        assertThat(raftB.snapshots()).containsExactly(new SnapshotReport(A, SnapshotStatus.FINISH));
    }

    @Test
    void shouldPutSeparateDataIntoMessageWhenThereIsNoHandler() {
        assertThat(sendWithData(WITHOUT_DATA)).succeedsWithin(AWAIT_TIMEOUT);

        assertThat(raftB.processed()).containsExactly(WHOLE);
    }

    @Test
    void shouldRejectSeparateDataWhenMessageHasDataAndThereIsNoHandler() {
        assertThatThrownBy(sendWithData(Sidecars.snapshot(1))::join).hasMessageContaining("SnapshotHandler");

        assertThat(raftB.processed()).isEmpty();
    }

    @Test
    void shouldSetValidPeersAndRejectInvalidUrl() throws Exception {
        MemberId c = MemberId.parse("c");

        a.setMembers(
                        List.of(
                                ClusterMember.voter(A, List.of(peerA)),
                                ClusterMember.voter(c, List.of(Sidecars.freeUrl()))),
                        List.of())
                .join();

        // Member b is still running, and is listed as a remote as soon as it has dialed again.
        assertThat(json(get(nodeA.resolve("/v1/status"))).getAsJsonArray("peers"))
                .map(JsonElement::getAsJsonObject)
                .filteredOn(peer -> !peer.has("remote"))
                .map(peer -> peer.get("id").getAsString())
                .containsExactly("c");
        assertThatThrownBy(a.setMember(ClusterMember.voter(c, List.of(URI.create("ftp://c"))))::join)
                .hasCauseInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("ftp://c");
        assertThat(a.isConnected()).isTrue();
    }

    private CompletableFuture<Void> sendWithData(Message snapshot) {
        return a.sendSnapshot(Envelope.of(snapshot), SnapshotSource.of(DATA));
    }

    private SidecarClient started(SidecarClient.Builder builder, RecordingCallback raft) {
        SidecarClient client = builder.build(raft);
        running.add(0, client);
        client.start();
        return client;
    }

    @Override
    protected long sessionNanos() {
        return System.nanoTime();
    }
}
