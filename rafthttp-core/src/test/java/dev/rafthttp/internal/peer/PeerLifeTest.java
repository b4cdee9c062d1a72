package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.PeerBench.ID;
import static dev.rafthttp.internal.peer.PeerBench.frames;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.common.Acknowledgement;
import dev.rafthttp.internal.peer.common.StreamSink;
import dev.rafthttp.internal.peer.common.StreamSink.WriteCompletion;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.peer.send.WriterBench;
import dev.rafthttp.testkit.ExpectedErrors;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the peer's lifecycle, timeouts and status. */
class PeerLifeTest {
    private static final PeerUnreachableException RESET = new PeerUnreachableException("connection reset");

    private final PeerBench bench = new PeerBench();
    private final ScriptedSink msgApp = new ScriptedSink();
    private final ScriptedSink message = new ScriptedSink();

    @Test
    void shouldWriteLinkHeartbeatsOnBothLanesWhenIdle() {
        bench.peer.start();
        OutboundStream first = bench.attach(StreamType.MSGAPP, msgApp);
        OutboundStream second = bench.attach(StreamType.MESSAGE, message);

        for (int i = 0; i < 6; i++) {
            bench.fixture.scheduler.advance(Duration.ofMillis(500));
            first.acknowledged(new Acknowledgement(0, 0, 0));
            second.acknowledged(new Acknowledgement(0, 0, 0));
        }

        assertThat(msgApp.writes().size()).isBetween(5, 6);
        assertThat(WriterBench.framesIn(message).linkHeartbeats()).isBetween(5, 6);
    }

    @Test
    void shouldCloseStreamAndReportUnreachableWhenAcksStop() {
        bench.peer.start();
        bench.attach(StreamType.MESSAGE, message);

        bench.fixture.scheduler.advance(Duration.ofMillis(1600));
        bench.settle();

        assertThat(message.closeCause())
                .hasMessageStartingWith("no acknowledgement for 1")
                .hasMessageEndingWith(" ms");
        assertThat(bench.raft.unreachable()).containsExactly(ID);
        assertThat(bench.peer.activeSince()).isEmpty();
    }

    @Test
    void shouldWriteOnlyLinkHeartbeatsWhenIdle() {
        bench.peer.start();
        bench.rest();
        OutboundStream first = bench.attach(StreamType.MSGAPP, msgApp);
        OutboundStream second = bench.attach(StreamType.MESSAGE, message);

        for (int i = 0; i < 100; i++) {
            bench.fixture.scheduler.advance(Duration.ofMillis(100));
            first.acknowledged(new Acknowledgement(0, 0, 0));
            second.acknowledged(new Acknowledgement(0, 0, 0));
        }

        assertThat(msgApp.writes()).hasSizeBetween(19, 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 99, 250, 499, 601, 850})
    void shouldCloseStreamWithinOneTickOfAckTimeout(int millis) {
        bench.peer.start();
        OutboundStream stream = bench.attach(StreamType.MESSAGE, message);
        bench.fixture.scheduler.advance(Duration.ofMillis(millis));
        stream.acknowledged(new Acknowledgement(0, 0, 0));

        bench.fixture.scheduler.advance(Duration.ofMillis(1499));
        assertThat(message.closeCalls()).isZero();
        bench.fixture.scheduler.advance(Duration.ofMillis(101));

        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for 15");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 101, 250, 499, 601, 850})
    void shouldCloseInboundStreamWithinOneTickOfIdleTimeout(int millis) {
        List<Throwable> closed = new ArrayList<>();
        bench.peer.start();
        bench.fixture.scheduler.advance(Duration.ofMillis(millis));
        bench.accept(StreamType.MESSAGE, closed::add);

        bench.fixture.scheduler.advance(PeerBench.MAX_SILENCE.minusMillis(1));
        assertThat(closed).isEmpty();
        bench.fixture.scheduler.advance(Duration.ofMillis(101));

        assertThat(closed).singleElement().asString().contains("no data for 30");
    }

    @Test
    void shouldNotTimeOutStreamWhenLocalProcessWasPaused() {
        bench.peer.start();
        OutboundStream stream = bench.attach(StreamType.MESSAGE, message);

        bench.fixture.scheduler.pause(Duration.ofSeconds(10));
        bench.settle();
        assertThat(message.closeCalls()).isZero();

        // Simulate an acknowledgement that was buffered in the socket during the pause.
        stream.acknowledged(new Acknowledgement(0, 0, 0));
        bench.fixture.scheduler.advance(Duration.ofMillis(1000));
        bench.settle();
        assertThat(message.closeCalls()).isZero();

        bench.fixture.scheduler.pause(Duration.ofSeconds(10));
        bench.fixture.scheduler.advance(Duration.ofMillis(200));
        bench.settle();
        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for 1");
    }

    @Test
    void shouldCloseSilentStreamWhenEveryTickIsLate() {
        bench.peer.start();
        bench.attach(StreamType.MESSAGE, message);

        for (int tick = 0; tick < 12; tick++) {
            bench.fixture.scheduler.pause(Duration.ofMillis(400));
            bench.settle();
        }

        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for");
    }

    @Test
    @ExpectedErrors("IllegalStateException: cannot be closed")
    void shouldKeepCheckingTimeoutsWhenCloseThrows() {
        bench.peer.start();
        StreamSink broken = new StreamSink() {
            @Override
            public void end() {}

            @Override
            public void write(ByteBuffer piece, WriteCompletion completion) {
                completion.succeeded();
            }

            @Override
            public void close(Throwable cause) {
                throw new IllegalStateException("cannot be closed");
            }
        };
        WriterBench.attach(bench.peer.writer(StreamType.MSGAPP), broken, new MessageEncoder(), true);
        bench.attach(StreamType.MESSAGE, message);

        bench.fixture.scheduler.advance(Duration.ofMillis(1600));
        bench.fixture.scheduler.advance(Duration.ofMillis(200));

        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for");
    }

    @Test
    void shouldCountMessageAsInFlightUntilAcknowledged() {
        OutboundStream stream = bench.attach(StreamType.MESSAGE, message);

        bench.send(TestMessages.heartbeat(1));
        assertThat(bench.status(Lane.MESSAGE).inFlight()).isOne();

        stream.acknowledged(new Acknowledgement(1, 0, 0));
        assertThat(bench.status(Lane.MESSAGE).inFlight()).isZero();
    }

    @Test
    void shouldResetInFlightCountWhenAckIsOverdue() {
        bench.peer.start();
        bench.attach(StreamType.MESSAGE, message);
        bench.send(TestMessages.heartbeat(1));

        bench.fixture.scheduler.advance(Duration.ofMillis(1200));

        assertThat(bench.status(Lane.MESSAGE).attached()).isTrue();
        assertThat(bench.status(Lane.MESSAGE).inFlight()).isZero();
    }

    @Test
    void shouldCancelTimersWhenClosed() {
        bench.peer.start();
        assertThat(bench.fixture.scheduler.pending()).isPositive();

        bench.peer.close();
        bench.fixture.scheduler.advance(Duration.ofSeconds(1));

        assertThat(bench.fixture.scheduler.pending()).isZero();
    }

    @Test
    void shouldCloseBothStreamsOnceWhenClosedTwice() {
        bench.attach(StreamType.MSGAPP, msgApp);
        bench.attach(StreamType.MESSAGE, message);

        bench.peer.close();
        bench.peer.close();

        assertThat(msgApp.closeCalls()).isEqualTo(1);
        assertThat(message.closeCalls()).isEqualTo(1);
        assertThat(message.closeCause()).hasMessage("peer 2 has been removed or closed");
    }

    @Test
    void shouldCloseStreamWhenAttachedAfterClose() {
        bench.peer.close();

        bench.attach(StreamType.MESSAGE, message);

        assertThat(message.closeCause()).hasMessage("peer 2 has been removed or closed");
        assertThat(bench.peer.activeSince()).isEmpty();
    }

    @Test
    void shouldStayActiveUntilLastStreamIsLost() {
        assertThat(bench.peer.activeSince()).isEmpty();
        Instant attached = bench.fixture.scheduler.now();
        OutboundStream first = bench.attach(StreamType.MSGAPP, msgApp);
        OutboundStream second = bench.attach(StreamType.MESSAGE, message);

        first.close(RESET);
        assertThat(bench.peer.activeSince()).contains(attached);
        second.close(RESET);

        assertThat(bench.peer.activeSince()).isEmpty();
        assertThat(bench.metrics.count("attached", Lane.MSGAPP)).isEqualTo(1);
        assertThat(bench.metrics.count("detached", Lane.MSGAPP)).isEqualTo(1);
    }

    @Test
    void shouldBecomeActiveWhenPostIsDelivered() {
        bench.failDials();
        bench.send(heartbeat(1));

        bench.poster.outcome(0).delivered();

        assertThat(bench.peer.activeSince()).contains(bench.fixture.scheduler.now());
    }

    @Test
    void shouldTryNextUrlWhenDialFails() {
        Peer two = new Peer(
                bench.fixture.environment(),
                ID,
                List.of(PeerBench.URL, URI.create("http://other:2380")),
                Dialect.PUSH,
                false,
                bench.poster);

        two.dialFailed(StreamType.MESSAGE, PeerBench.URL, new PeerUnreachableException("connection refused"), false);

        assertThat(two.urls().pick()).isEqualTo(URI.create("http://other:2380"));
    }

    @Test
    void shouldReportStatus() {
        OutboundStream stream = bench.attach(StreamType.MESSAGE, message);
        bench.send(heartbeat(1), heartbeat(2));
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        bench.accept(StreamType.MESSAGE).receive(frames(heartbeat(3)));
        bench.peer.health().probed(new ProbeStatus(true, 5_000_000, 1_000));

        PeerStatus status = bench.peer.status();

        assertThat(status.id()).isEqualTo(ID);
        assertThat(status.urls()).containsExactly(PeerBench.URL);
        assertThat(status.activeSince()).isPresent();
        assertThat(status.remote()).isFalse();
        assertThat(status.received()).isEqualTo(1);
        assertThat(status.probe()).contains(new ProbeStatus(true, 5_000_000, 1_000));
        assertThat(status.lanes()).containsOnlyKeys(Lane.values());
        assertThat(bench.status(Lane.MESSAGE).attached()).isTrue();
        assertThat(bench.status(Lane.MESSAGE).sent()).isEqualTo(2);
        assertThat(bench.status(Lane.MESSAGE).delivered()).isEqualTo(1);
        assertThat(bench.status(Lane.MSGAPP).attached()).isFalse();
    }

    @Test
    void shouldDescribeStateOnOneLine() {
        bench.attach(StreamType.MESSAGE, new ScriptedSink());

        assertThat(bench.peer.toString())
                .doesNotContain("\n")
                .startsWith("peer " + PeerBench.ID + " (PUSH) at [http://peer:2380], ")
                .contains("msgapp lane, CONNECTING, 0 messages waiting", "message lane, ATTACHED, 0 messages waiting");
    }

    @Test
    void shouldUseSingularWhenOneMessageIsWaiting() {
        bench.send(heartbeat(1));

        assertThat(bench.peer.toString()).contains("1 message waiting").doesNotContain("1 messages");
    }
}
