package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.peer.common.Acknowledgement;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.OutboundStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that a frozen peer is reported as unreachable well before its streams are closed. */
class SilentPeerTest {
    private final ScriptedSink sink = new ScriptedSink();
    private final List<Throwable> closed = new ArrayList<>();

    private static PeerBench started(Dialect dialect) {
        PeerBench bench = new PeerBench(builder -> builder.streamTimeout(Duration.ofSeconds(5)), dialect, false);
        bench.peer.start();
        return bench;
    }

    /** Opens etcd-dialect streams in both directions. */
    private StreamReceiver pull(PeerBench bench) {
        bench.peer.attach(StreamType.MESSAGE, sink, false);
        StreamReceiver receiver = bench.peer
                .inbound(StreamType.MESSAGE)
                .accept(bench.peer.inbox().recipient(), new ScriptedInbound(closed::add), Duration.ofSeconds(5));
        receiveHeartbeat(bench, receiver);
        return receiver;
    }

    private static void receiveHeartbeat(PeerBench bench, StreamReceiver receiver) {
        assertThat(receiver.receive(PeerBench.frames(heartbeat(1)))).isTrue();
        bench.settle();
    }

    @Test
    void shouldReportUnreachableBeforeClosingSilentPushStream() {
        PeerBench bench = started(Dialect.PUSH);
        bench.attach(StreamType.MESSAGE, sink);
        bench.pass(1400);
        assertThat(bench.raft.unreachable()).isEmpty();
        assertThat(bench.peer.activeSince()).isPresent();

        bench.pass(200);
        assertThat(bench.raft.unreachable()).containsExactly(PeerBench.ID);
        assertThat(bench.peer.activeSince()).isEmpty();

        bench.pass(3300);
        assertThat(bench.raft.unreachable()).hasSize(1);
        assertThat(sink.closeCause()).isNull();

        bench.pass(200);
        assertThat(sink.closeCause()).hasMessageStartingWith("no acknowledgement for 5");
    }

    @Test
    void shouldReactivatePeerWhenAcksResume() {
        PeerBench bench = started(Dialect.PUSH);
        OutboundStream stream = bench.attach(StreamType.MESSAGE, sink);
        bench.send(heartbeat(1));
        bench.pass(3000);

        stream.acknowledged(new Acknowledgement(1, 0, 0));
        bench.pass(100);

        assertThat(bench.peer.activeSince()).isPresent();
        assertThat(bench.status(Lane.MESSAGE).delivered()).isOne();
        bench.pass(1600);
        assertThat(bench.raft.unreachable()).as("one report per silent period").hasSize(2);
    }

    @Test
    void shouldNotReportUnreachableWhenOnlyOneLaneIsSilent() {
        PeerBench bench = started(Dialect.PUSH);
        bench.attach(StreamType.MSGAPP, new ScriptedSink());
        OutboundStream stream = bench.attach(StreamType.MESSAGE, sink);

        for (int i = 0; i < 8; i++) {
            bench.pass(500);
            stream.acknowledged(new Acknowledgement(0, 0, 0));
        }

        assertThat(bench.raft.unreachable()).isEmpty();
        assertThat(bench.peer.activeSince()).isPresent();
    }

    @Test
    void shouldReportUnreachableWhenEtcdPeerIsFrozen() {
        PeerBench bench = started(Dialect.ETCD);
        pull(bench);
        bench.pass(1800);
        assertThat(bench.raft.unreachable()).isEmpty();

        bench.pass(200);
        assertThat(bench.raft.unreachable()).containsExactly(PeerBench.ID);
        assertThat(bench.peer.activeSince()).isPresent();

        bench.pass(2000);
        assertThat(bench.peer.activeSince()).isEmpty();
        assertThat(closed).isEmpty();

        // The frozen peer's kernel still accepts writes, so the outbound stream remains open.
        bench.pass(20_000);
        assertThat(closed).singleElement().asString().contains("no data for 5");
        assertThat(bench.status(Lane.MESSAGE).attached()).isTrue();
        assertThat(bench.peer.activeSince()).isEmpty();

        receiveHeartbeat(bench, bench.accept(StreamType.MESSAGE));
        bench.pass(100);
        assertThat(bench.peer.activeSince()).isPresent();
    }

    @Test
    void shouldExtendWriteTimeoutWhilePeerIsStillSending() {
        PeerBench bench = started(Dialect.ETCD);
        StreamReceiver receiver = pull(bench);
        sink.completeManually();
        bench.send(heartbeat(1));

        for (int second = 0; second < 59; second++) {
            bench.pass(1000);
            receiveHeartbeat(bench, receiver);
        }
        assertThat(sink.closeCause()).isNull();
        assertThat(bench.raft.unreachable()).isEmpty();

        bench.pass(1200);
        assertThat(sink.closeCause()).hasMessageStartingWith("write stalled for 60");
    }

    @Test
    void shouldCloseStalledPullStreamWhenPeerIsSilent() {
        PeerBench bench = started(Dialect.ETCD);
        pull(bench);
        sink.completeManually();
        bench.send(heartbeat(1));

        bench.pass(5200);

        assertThat(sink.closeCause()).hasMessageStartingWith("write stalled for 5");
    }
}
