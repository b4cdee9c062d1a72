package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MSGAPP;
import static dev.rafthttp.internal.client.Transports.LOCAL;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.fromPeer;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.pullConfig;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the dials that a relay starts in etcd's dialect, and the events that it receives. */
class RelayDialTest {
    private static final PeerException CAUSE = PeerException.unreachable("the other half is gone");

    private final RecordingRelayHooks hooks = new RecordingRelayHooks();
    private final RecordingCallback raft = new RecordingCallback();
    private final ScriptedPeer peer;
    private final TransportRuntime runtime = new TransportRuntime(pullConfig().build(), raft, List.of(hooks), hooks);
    private final PeerManagers managers = new PeerManagers();
    private final PeerManager manager = managers.create(runtime);

    RelayDialTest() throws IOException {
        peer = ScriptedPeer.listening().writeStreams(LOCAL.toString());
        manager.addPeer(REMOTE, List.of(peer.url()));
        manager.start();
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
    }

    private void awaitEvents(String... events) {
        await().untilAsserted(() -> assertThat(hooks.events()).containsExactly(events));
    }

    private int dials() {
        return peer.requests(PULL_MESSAGE).size() + peer.requests(PULL_MSGAPP).size();
    }

    private void respondToMessageStream(String bytes) {
        peer.respond(PULL_MESSAGE, bytes);
    }

    @Test
    void shouldNotDialAutomatically() {
        await().during(Duration.ofMillis(500)).until(() -> dials() == 0);

        assertThat(hooks.events()).isEmpty();
    }

    @Test
    void shouldReportOpenedStreamBeforeFirstByte() throws IOException {
        manager.dial(REMOTE, StreamType.MESSAGE);
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);

        awaitEvents("opened message INBOUND");
        assertThat(dials()).isEqualTo(1);
        response.send(ScriptedResponse.frames(Lane.MESSAGE, List.of(fromPeer(heartbeat(1)))));
        await().until(() -> raft.processed().size() == 1);
        awaitEvents("opened message INBOUND");
    }

    @Test
    void shouldReportCloseWithoutRedialWhenPeerEndsStream() throws IOException {
        manager.dial(REMOTE, StreamType.MESSAGE);
        peer.awaitResponse(Lane.MESSAGE).end();

        awaitEvents("opened message INBOUND", "closed message INBOUND");
        await().during(Duration.ofMillis(300)).until(() -> dials() == 1);
        assertThat(hooks.events()).hasSize(2);
    }

    @Test
    void shouldReportCauseOnceWhenStreamIsClosed() {
        manager.dial(REMOTE, StreamType.MESSAGE);
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        awaitEvents("opened message INBOUND");

        manager.closeStream(REMOTE, StreamType.MESSAGE, Direction.INBOUND, CAUSE);

        await().until(response::isClosed);
        awaitEvents("opened message INBOUND", "closed message INBOUND");
        assertThat(hooks.causes()).containsExactly(CAUSE);
        assertThat(dials()).isEqualTo(1);
    }

    @Test
    void shouldKeepMsgAppStreamOpenWhenMessageStreamIsClosed() {
        manager.dial(REMOTE, StreamType.MESSAGE);
        manager.dial(REMOTE, StreamType.MSGAPP);
        ScriptedResponse message = peer.awaitResponse(Lane.MESSAGE);
        ScriptedResponse msgApp = peer.awaitResponse(Lane.MSGAPP);
        await().until(() -> hooks.events().size() == 2);

        manager.closeStream(REMOTE, StreamType.MESSAGE, Direction.INBOUND, CAUSE);
        manager.closeStream(REMOTE, StreamType.MSGAPP, Direction.OUTBOUND, CAUSE);

        await().until(message::isClosed);
        await().during(Duration.ofMillis(200)).until(() -> !msgApp.isClosed());
        await().untilAsserted(() -> assertThat(hooks.events()).hasSize(3).endsWith("closed message INBOUND"));
    }

    @Test
    void shouldDeferDialUntilCurrentStreamEnds() throws IOException {
        manager.dial(REMOTE, StreamType.MESSAGE);
        ScriptedResponse first = peer.awaitResponse(Lane.MESSAGE);
        awaitEvents("opened message INBOUND");

        manager.dial(REMOTE, StreamType.MESSAGE);
        manager.dial(REMOTE, StreamType.MESSAGE);
        await().during(Duration.ofMillis(200)).until(() -> dials() == 1);
        first.end();

        peer.awaitResponse(Lane.MESSAGE);
        awaitEvents("opened message INBOUND", "closed message INBOUND", "opened message INBOUND");
        await().during(Duration.ofMillis(200)).until(() -> dials() == 2);
    }

    @Test
    void shouldAllowDialFromCloseCallback() {
        hooks.onClosed(() -> manager.dial(REMOTE, StreamType.MESSAGE));
        manager.dial(REMOTE, StreamType.MESSAGE);
        peer.awaitResponse(Lane.MESSAGE);
        awaitEvents("opened message INBOUND");

        for (int i = 1; i <= 20; i++) {
            int opened = 2 * i - 1;
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> hooks.events().size() == opened);
            manager.closeStream(REMOTE, StreamType.MESSAGE, Direction.INBOUND, CAUSE);
            peer.awaitResponse(Lane.MESSAGE);
        }

        assertThat(hooks.events()).doesNotContain("refused message");
        assertThat(dials()).isEqualTo(21);
    }

    @Test
    void shouldFailDeferredDialWhenStreamIsClosed() {
        manager.dial(REMOTE, StreamType.MESSAGE);
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        awaitEvents("opened message INBOUND");
        manager.dial(REMOTE, StreamType.MESSAGE);
        await().during(Duration.ofMillis(200)).until(() -> dials() == 1);

        manager.closeStream(REMOTE, StreamType.MESSAGE, Direction.INBOUND, CAUSE);

        await().until(response::isClosed);
        await().untilAsserted(() -> assertThat(hooks.events())
                .containsExactlyInAnyOrder("opened message INBOUND", "refused message", "closed message INBOUND"));
        await().during(Duration.ofMillis(200)).until(() -> dials() == 1);
    }

    @Test
    void shouldReportFailureWithoutRedialWhenRejected() {
        respondToMessageStream(
                "HTTP/1.1 412 Precondition Failed\r\nX-Etcd-Cluster-ID: dead\r\nContent-Length: 20\r\n\r\n"
                        + "cluster ID mismatch\n");
        manager.dial(REMOTE, StreamType.MESSAGE);

        awaitEvents("refused message");
        await().during(Duration.ofMillis(300)).until(() -> dials() == 1);
        assertThat(hooks.causes()).singleElement().matches(FailureReason.WRONG_MEMBER::matches);
        assertThat(hooks.events()).hasSize(1);
    }

    @Test
    void shouldReportRemovalWhenPeerReturns410() {
        respondToMessageStream(
                "HTTP/1.1 410 Gone\r\nX-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.6.0\r\nContent-Length:"
                        + " 15\r\n\r\nremoved member\n");
        manager.dial(REMOTE, StreamType.MESSAGE);

        awaitEvents("refused message");
        assertThat(hooks.causes()).singleElement().isInstanceOf(RemovedMemberException.class);
    }

    @Test
    void shouldNotDelayDialAfterRejection() {
        respondToMessageStream("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
        for (int i = 1; i <= 5; i++) {
            int dials = i;
            manager.dial(REMOTE, StreamType.MESSAGE);
            await().until(() -> hooks.events().size() == dials);
        }

        assertThat(hooks.events()).hasSize(5).containsOnly("refused message");
        assertThat(dials()).isEqualTo(5);
    }

    @Test
    void shouldAbortDialWhenClosedBeforeResponse() {
        peer.on(PULL_MESSAGE, (headers, in, out) -> in.transferTo(OutputStream.nullOutputStream()));
        manager.dial(REMOTE, StreamType.MESSAGE);
        await().until(() -> dials() == 1);

        manager.closeStream(REMOTE, StreamType.MESSAGE, Direction.INBOUND, CAUSE);

        awaitEvents("refused message");
        assertThat(hooks.causes()).containsExactly(CAUSE);
        await().until(() -> peer.open() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"dead", "b2"})
    void shouldFailDialWhenPeerIsUnknown(String id) {
        manager.removePeer(REMOTE);

        assertThat(manager.dial(MemberId.parse(id), StreamType.MESSAGE)).isFalse();
    }

    @Test
    void shouldReportCloseWhenPeerIsRemoved() {
        manager.dial(REMOTE, StreamType.MESSAGE);
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        awaitEvents("opened message INBOUND");

        manager.removePeer(REMOTE);

        await().until(response::isClosed);
        awaitEvents("opened message INBOUND", "closed message INBOUND");
    }
}
