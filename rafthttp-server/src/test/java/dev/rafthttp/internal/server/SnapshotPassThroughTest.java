package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.server.SnapshotPosts.MESSAGE;
import static dev.rafthttp.internal.server.SnapshotPosts.body;
import static dev.rafthttp.internal.server.SnapshotPosts.chunked;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.server.ScriptedPeer.Response;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.transport.JettyRaftTransport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A frontend that stores nothing. It sends each snapshot on while it arrives, in the name of its sender. */
class SnapshotPassThroughTest {
    private static final byte[] SNAPSHOT_DATA = snapshotData();
    private static final byte[] BODY = body(MESSAGE, SNAPSHOT_DATA);

    private final ReceivingMember frontend = new ReceivingMember();
    private final ReceivingMember target = new ReceivingMember();
    private final JettyRaftTransport proxy = JettyRaftTransport.builder(ReceivingMember.PEER, new ClusterId(0xcafe))
                            .unreachableTimeout(Duration.ofSeconds(30))
            .build(new RecordingCallback());

    @TempDir
    private Path folder;

    private FileSnapshotStore store;

    private static byte[] snapshotData() {
        byte[] bytes = new byte[3 << 20];
        new Random(1).nextBytes(bytes);
        return bytes;
    }

    @BeforeEach
    void start() {
        store = new FileSnapshotStore(folder);
        target.snapshots = SnapshotReceiver.storing(store, target);
        frontend.snapshots = (snapshot, snapshotData) -> {
            proxy.sendSnapshot(snapshot, snapshotData, -1).toCompletableFuture().get();
            return RaftCallback.TAKEN;
        };
        proxy.addPeer(ReceivingMember.ID, List.of(target.url()));
        proxy.start();
    }

    @AfterEach
    void close() {
        frontend.close();
        proxy.close();
        target.close();
    }

    private Response exchange() throws Exception {
        try (ScriptedPeer peer = new ScriptedPeer(frontend.url())) {
            peer.send(chunked().bytes());
            for (int from = 0; from < BODY.length; from += 100_000) {
                peer.sendChunk(Arrays.copyOfRange(BODY, from, Math.min(BODY.length, from + 100_000)));
            }
            peer.endBody();
            return peer.readResponse();
        }
    }

    @Test
    void shouldArriveAsItWasSent() throws Exception {
        assertThat(exchange().status()).isEqualTo(204);

        assertThat(target.processed).containsExactly(MESSAGE);
        assertThat(store.path(6, 42)).hasBinaryContent(SNAPSHOT_DATA);
        assertThat(frontend.processed).isEmpty();
    }

    @Test
    void shouldTellTheSenderWhenTheTargetSaysItWasRemoved() throws Exception {
        target.removed.add(ReceivingMember.PEER);

        Response response = exchange();

        assertThat(response.status()).isEqualTo(403);
        assertThat(response.body()).isEqualTo("cannot process message from removed member\n");
    }

    @Test
    void shouldTellTheSenderWhyWhenTheTargetFails() throws Exception {
        target.raft = message -> {
            throw new IllegalStateException("stopped");
        };

        Response response = exchange();

        assertThat(response.status()).isEqualTo(500);
        assertThat(response.body())
                .isEqualTo("failed to process raft message (peer 1 at " + target.url()
                        + " responded with 500 \"failed to process raft message (stopped)\")\n");
    }

    @Test
    void shouldStoreNothingWhenTheSenderGoesAway() throws Exception {
        try (ScriptedPeer peer = new ScriptedPeer(frontend.url())) {
            peer.send(chunked().bytes());
            peer.sendChunk(BODY);
        }

        await().until(() -> target.snapshotOutcomes.size() == 1 && frontend.snapshotOutcomes.size() == 1);

        assertThat(target.snapshotOutcomes.element()).startsWith("failed ");
        assertThat(frontend.snapshotOutcomes.element()).startsWith("failed ");
        assertThat(target.processed).isEmpty();
        try (Stream<Path> files = Files.list(folder)) {
            assertThat(files).isEmpty();
        }
    }
}
