package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Acknowledgement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that a frozen peer is reported as unreachable well before its streams are closed. */
class SilentPeerTest {
    private final ScriptedSink sink = new ScriptedSink();
    private final List<Throwable> closed = new ArrayList<>();

    private static PeerHarness started(Dialect dialect) {
        PeerHarness harness = new PeerHarness(builder -> builder.streamTimeout(Duration.ofSeconds(5)), dialect, false);
        harness.peer.start();
        return harness;
    }

    /** Opens etcd-dialect streams in both directions. */
    private StreamReceiver pull(PeerHarness harness) {
        harness.peer.streams().attach(StreamType.MESSAGE, sink, false);
        StreamReceiver receiver = harness.peer
                .streams()
                .accept(
                        StreamType.MESSAGE,
                        PeerParts.attachment(harness.peer),
                        new ScriptedInbound(closed::add),
                        Duration.ofSeconds(5));
        receiveHeartbeat(harness, receiver);
        return receiver;
    }

    private static void receiveHeartbeat(PeerHarness harness, StreamReceiver receiver) {
        assertThat(receiver.receive(PeerHarness.frames(heartbeat(1)))).isTrue();
        harness.settle();
    }

    @Test
    void shouldReportUnreachableBeforeClosingSilentPushStream() {
        PeerHarness harness = started(Dialect.PUSH);
        harness.attach(StreamType.MESSAGE, sink);
        harness.pass(1400);
        assertThat(harness.raft.unreachable()).isEmpty();
        assertThat(harness.peer.activeSince()).isPresent();

        harness.pass(200);
        assertThat(harness.raft.unreachable()).containsExactly(PeerHarness.ID);
        assertThat(harness.peer.activeSince()).isEmpty();

        harness.pass(3300);
        assertThat(harness.raft.unreachable()).hasSize(1);
        assertThat(sink.closeCause()).isNull();

        harness.pass(200);
        assertThat(sink.closeCause()).hasMessageStartingWith("no acknowledgement for 5");
    }

    @Test
    void shouldReactivatePeerWhenAcksResume() {
        PeerHarness harness = started(Dialect.PUSH);
        OutboundStream stream = harness.attach(StreamType.MESSAGE, sink);
        harness.send(heartbeat(1));
        harness.pass(3000);

        stream.acknowledged(new Acknowledgement(1, 0, 0));
        harness.pass(100);

        assertThat(harness.peer.activeSince()).isPresent();
        assertThat(harness.status(Lane.MESSAGE).delivered()).isOne();
        harness.pass(1600);
        assertThat(harness.raft.unreachable())
                .as("one report per silent period")
                .hasSize(2);
    }

    @Test
    void shouldNotReportUnreachableWhenOnlyOneLaneIsSilent() {
        PeerHarness harness = started(Dialect.PUSH);
        harness.attach(StreamType.MSGAPP, new ScriptedSink());
        OutboundStream stream = harness.attach(StreamType.MESSAGE, sink);

        for (int i = 0; i < 8; i++) {
            harness.pass(500);
            stream.acknowledged(new Acknowledgement(0, 0, 0));
        }

        assertThat(harness.raft.unreachable()).isEmpty();
        assertThat(harness.peer.activeSince()).isPresent();
    }

    @Test
    void shouldReportUnreachableWhenEtcdPeerIsFrozen() {
        PeerHarness harness = started(Dialect.ETCD);
        pull(harness);
        harness.pass(1800);
        assertThat(harness.raft.unreachable()).isEmpty();

        harness.pass(200);
        assertThat(harness.raft.unreachable()).containsExactly(PeerHarness.ID);
        assertThat(harness.peer.activeSince()).isPresent();

        harness.pass(2000);
        assertThat(harness.peer.activeSince()).isEmpty();
        assertThat(closed).isEmpty();

        // The frozen peer's kernel still accepts writes, so the outbound stream remains open.
        harness.pass(20_000);
        assertThat(closed).singleElement().asString().contains("no data for 5");
        assertThat(harness.status(Lane.MESSAGE).attached()).isTrue();
        assertThat(harness.peer.activeSince()).isEmpty();

        receiveHeartbeat(harness, harness.accept(StreamType.MESSAGE));
        harness.pass(100);
        assertThat(harness.peer.activeSince()).isPresent();
    }

    @Test
    void shouldExtendWriteTimeoutWhilePeerIsStillSending() {
        PeerHarness harness = started(Dialect.ETCD);
        StreamReceiver receiver = pull(harness);
        sink.completeManually();
        harness.send(heartbeat(1));

        for (int second = 0; second < 59; second++) {
            harness.pass(1000);
            receiveHeartbeat(harness, receiver);
        }
        assertThat(sink.closeCause()).isNull();
        assertThat(harness.raft.unreachable()).isEmpty();

        harness.pass(1200);
        assertThat(sink.closeCause()).hasMessageStartingWith("write stalled for 60");
    }

    @Test
    void shouldCloseStalledPullStreamWhenPeerIsSilent() {
        PeerHarness harness = started(Dialect.ETCD);
        pull(harness);
        sink.completeManually();
        harness.send(heartbeat(1));

        harness.pass(5200);

        assertThat(sink.closeCause()).hasMessageStartingWith("write stalled for 5");
    }
}
