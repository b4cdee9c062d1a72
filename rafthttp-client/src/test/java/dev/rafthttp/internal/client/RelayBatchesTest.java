package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.BATCH_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MESSAGE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Direction;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.jetty.TransportRuntime;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that a relay receives exactly one outcome for a dial that falls back to batches. */
class RelayBatchesTest {
    private final RecordingRelayHooks hooks = new RecordingRelayHooks();
    private final ScriptedPeer peer;
    private final TransportRuntime runtime =
            new TransportRuntime(Transports.config().build(), new RecordingCallback(), List.of(hooks), hooks);
    private final PeerManagers managers = new PeerManagers();
    private final PeerManager manager = managers.create(runtime);

    RelayBatchesTest() throws IOException {
        peer = ScriptedPeer.listening()
                .respond(STREAM_MESSAGE, "HTTP/1.1 411 Length Required\r\nContent-Length: 0\r\n\r\n");
        manager.addPeer(REMOTE, List.of(peer.url()));
        manager.start();
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
    }

    private void dial() {
        manager.dial(REMOTE, StreamType.MESSAGE);
        await().until(() -> !peer.requests(BATCH_MESSAGE).isEmpty());
    }

    private void closeStream() {
        manager.closeStream(
                REMOTE, StreamType.MESSAGE, Direction.OUTBOUND, PeerException.unreachable("the other half is gone"));
    }

    private void awaitEvents(String... events) {
        await().during(Duration.ofMillis(100))
                .untilAsserted(() -> assertThat(hooks.events()).containsExactly(events));
    }

    @Test
    void shouldNotReportDialFailureWhenBatchesAreAccepted() {
        peer.respond(
                BATCH_MESSAGE, "HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\nX-Rafthttp-Ack: 0 0 0\r\n\r\n");
        dial();
        awaitEvents("opened message OUTBOUND");

        closeStream();

        awaitEvents("opened message OUTBOUND", "closed message OUTBOUND");
    }

    @Test
    void shouldReportFailureOnceWhenBatchesArePermanentlyRejected() {
        peer.respond(BATCH_MESSAGE, DialFixture.refusal("412 Precondition Failed", "cluster ID mismatch"));

        dial();

        awaitEvents("refused message");
        assertThat(hooks.causes()).singleElement().matches(FailureReason.WRONG_MEMBER::matches);
    }

    @Test
    void shouldReportFailureOnceWhenAbortedDuringFirstBatch() {
        peer.on(BATCH_MESSAGE, (headers, in, out) -> in.transferTo(OutputStream.nullOutputStream()));
        dial();

        closeStream();

        awaitEvents("refused message");
        await().until(() -> peer.serving() == 0);
    }
}
