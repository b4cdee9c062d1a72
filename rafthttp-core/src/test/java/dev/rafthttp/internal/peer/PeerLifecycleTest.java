package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.snapshot;
import static dev.rafthttp.internal.peer.PeerHarness.ID;
import static dev.rafthttp.internal.peer.PeerHarness.frames;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.context.StreamSink.WriteCompletion;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.peer.send.WriterHarness;
import dev.rafthttp.internal.protocol.Acknowledgement;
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
class PeerLifecycleTest {
    private static final PeerException RESET = PeerException.unreachable("connection reset");

    private final PeerHarness harness = new PeerHarness();
    private final ScriptedSink msgApp = new ScriptedSink();
    private final ScriptedSink message = new ScriptedSink();

    @Test
    void shouldWriteLinkHeartbeatsOnBothLanesWhenIdle() {
        harness.peer.start();
        OutboundStream first = harness.attach(StreamType.MSGAPP, msgApp);
        OutboundStream second = harness.attach(StreamType.MESSAGE, message);

        for (int i = 0; i < 6; i++) {
            harness.fixture.scheduler.advance(Duration.ofMillis(500));
            first.acknowledged(new Acknowledgement(0, 0, 0));
            second.acknowledged(new Acknowledgement(0, 0, 0));
        }

        assertThat(msgApp.writes().size()).isBetween(5, 6);
        assertThat(WriterHarness.framesIn(message).linkHeartbeats()).isBetween(5, 6);
    }

    @Test
    void shouldCloseStreamAndReportUnreachableWhenAcksStop() {
        harness.peer.start();
        harness.attach(StreamType.MESSAGE, message);

        harness.fixture.scheduler.advance(Duration.ofMillis(1600));
        harness.settle();

        assertThat(message.closeCause())
                .hasMessageStartingWith("no acknowledgement for 1")
                .hasMessageEndingWith(" ms");
        assertThat(harness.raft.unreachable()).containsExactly(ID);
        assertThat(harness.peer.activeSince()).isEmpty();
    }

    @Test
    void shouldWriteOnlyLinkHeartbeatsWhenIdle() {
        harness.peer.start();
        harness.rest();
        OutboundStream first = harness.attach(StreamType.MSGAPP, msgApp);
        OutboundStream second = harness.attach(StreamType.MESSAGE, message);

        for (int i = 0; i < 100; i++) {
            harness.fixture.scheduler.advance(Duration.ofMillis(100));
            first.acknowledged(new Acknowledgement(0, 0, 0));
            second.acknowledged(new Acknowledgement(0, 0, 0));
        }

        assertThat(msgApp.writes()).hasSizeBetween(19, 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 99, 250, 499, 601, 850})
    void shouldCloseStreamWithinOneTickOfAckTimeout(int millis) {
        harness.peer.start();
        OutboundStream stream = harness.attach(StreamType.MESSAGE, message);
        harness.fixture.scheduler.advance(Duration.ofMillis(millis));
        stream.acknowledged(new Acknowledgement(0, 0, 0));

        harness.fixture.scheduler.advance(Duration.ofMillis(1499));
        assertThat(message.closeCalls()).isZero();
        harness.fixture.scheduler.advance(Duration.ofMillis(101));

        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for 15");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 101, 250, 499, 601, 850})
    void shouldCloseInboundStreamWithinOneTickOfIdleTimeout(int millis) {
        List<Throwable> closed = new ArrayList<>();
        harness.peer.start();
        harness.fixture.scheduler.advance(Duration.ofMillis(millis));
        harness.accept(StreamType.MESSAGE, closed::add);

        harness.fixture.scheduler.advance(PeerHarness.MAX_SILENCE.minusMillis(1));
        assertThat(closed).isEmpty();
        harness.fixture.scheduler.advance(Duration.ofMillis(101));

        assertThat(closed).singleElement().asString().contains("no data for 30");
    }

    @Test
    void shouldNotTimeOutStreamWhenLocalProcessWasPaused() {
        harness.peer.start();
        OutboundStream stream = harness.attach(StreamType.MESSAGE, message);

        harness.fixture.scheduler.pause(Duration.ofSeconds(10));
        harness.settle();
        assertThat(message.closeCalls()).isZero();

        // Simulate an acknowledgement that was buffered in the socket during the pause.
        stream.acknowledged(new Acknowledgement(0, 0, 0));
        harness.fixture.scheduler.advance(Duration.ofMillis(1000));
        harness.settle();
        assertThat(message.closeCalls()).isZero();

        harness.fixture.scheduler.pause(Duration.ofSeconds(10));
        harness.fixture.scheduler.advance(Duration.ofMillis(200));
        harness.settle();
        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for 1");
    }

    @Test
    void shouldCloseSilentStreamWhenEveryTickIsLate() {
        harness.peer.start();
        harness.attach(StreamType.MESSAGE, message);

        for (int tick = 0; tick < 12; tick++) {
            harness.fixture.scheduler.pause(Duration.ofMillis(400));
            harness.settle();
        }

        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for");
    }

    @Test
    @ExpectedErrors("IllegalStateException: cannot be closed")
    void shouldKeepCheckingTimeoutsWhenCloseThrows() {
        harness.peer.start();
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
        WriterHarness.attach(PeerParts.writer(harness.peer, StreamType.MSGAPP), broken, new MessageEncoder(), true);
        harness.attach(StreamType.MESSAGE, message);

        harness.fixture.scheduler.advance(Duration.ofMillis(1600));
        harness.fixture.scheduler.advance(Duration.ofMillis(200));

        assertThat(message.closeCause()).hasMessageStartingWith("no acknowledgement for");
    }

    @Test
    void shouldCountMessageAsInFlightUntilAcknowledged() {
        OutboundStream stream = harness.attach(StreamType.MESSAGE, message);

        harness.send(TestMessages.heartbeat(1));
        assertThat(harness.status(Lane.MESSAGE).inFlight()).isOne();

        stream.acknowledged(new Acknowledgement(1, 0, 0));
        assertThat(harness.status(Lane.MESSAGE).inFlight()).isZero();
    }

    @Test
    void shouldResetInFlightCountWhenAckIsOverdue() {
        harness.peer.start();
        harness.attach(StreamType.MESSAGE, message);
        harness.send(TestMessages.heartbeat(1));

        harness.fixture.scheduler.advance(Duration.ofMillis(1200));

        assertThat(harness.status(Lane.MESSAGE).attached()).isTrue();
        assertThat(harness.status(Lane.MESSAGE).inFlight()).isZero();
    }

    @Test
    void shouldCancelTimersWhenClosed() {
        harness.peer.start();
        assertThat(harness.fixture.scheduler.pending()).isPositive();

        harness.peer.close();
        harness.fixture.scheduler.advance(Duration.ofSeconds(1));

        assertThat(harness.fixture.scheduler.pending()).isZero();
    }

    @Test
    void shouldCloseBothStreamsOnceWhenClosedTwice() {
        harness.attach(StreamType.MSGAPP, msgApp);
        harness.attach(StreamType.MESSAGE, message);

        harness.peer.close();
        harness.peer.close();

        assertThat(msgApp.closeCalls()).isEqualTo(1);
        assertThat(message.closeCalls()).isEqualTo(1);
        assertThat(message.closeCause()).hasMessage("peer 2 has been removed or closed");
    }

    @Test
    void shouldCloseStreamWhenAttachedAfterClose() {
        harness.peer.close();

        harness.attach(StreamType.MESSAGE, message);

        assertThat(message.closeCause()).hasMessage("peer 2 has been removed or closed");
        assertThat(harness.peer.activeSince()).isEmpty();
    }

    @Test
    void shouldStayActiveUntilLastStreamIsLost() {
        assertThat(harness.peer.activeSince()).isEmpty();
        Instant attached = harness.fixture.scheduler.now();
        OutboundStream first = harness.attach(StreamType.MSGAPP, msgApp);
        OutboundStream second = harness.attach(StreamType.MESSAGE, message);

        first.close(RESET);
        assertThat(harness.peer.activeSince()).contains(attached);
        second.close(RESET);

        assertThat(harness.peer.activeSince()).isEmpty();
        assertThat(harness.metrics.count("attached", Lane.MSGAPP)).isEqualTo(1);
        assertThat(harness.metrics.count("detached", Lane.MSGAPP)).isEqualTo(1);
    }

    @Test
    void shouldBecomeActiveWhenPostIsDelivered() {
        harness.send(snapshot(1));

        harness.poster.outcome(0).delivered();

        assertThat(harness.peer.activeSince()).contains(harness.fixture.scheduler.now());
    }

    @Test
    void shouldTryNextUrlWhenDialFails() {
        Peer two = new Peer(
                harness.fixture.environment(),
                ID,
                List.of(PeerHarness.URL, URI.create("http://other:2380")),
                Dialect.PUSH,
                false,
                harness.poster);

        PeerParts.dialFailed(
                two, StreamType.MESSAGE, PeerHarness.URL, PeerException.unreachable("connection refused"), false);

        assertThat(two.urls().pick()).isEqualTo(URI.create("http://other:2380"));
    }

    @Test
    void shouldReportStatus() {
        OutboundStream stream = harness.attach(StreamType.MESSAGE, message);
        harness.send(heartbeat(1), heartbeat(2));
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        harness.accept(StreamType.MESSAGE).receive(frames(heartbeat(3)));
        harness.peer.health().probed(new ProbeStatus(true, 5_000_000, 1_000));

        PeerStatus status = harness.peer.status();

        assertThat(status.id()).isEqualTo(ID);
        assertThat(status.urls()).containsExactly(PeerHarness.URL);
        assertThat(status.activeSince()).isPresent();
        assertThat(status.remote()).isFalse();
        assertThat(status.received()).isEqualTo(1);
        assertThat(status.probe()).contains(new ProbeStatus(true, 5_000_000, 1_000));
        assertThat(status.lanes()).containsOnlyKeys(Lane.values());
        assertThat(harness.status(Lane.MESSAGE).attached()).isTrue();
        assertThat(harness.status(Lane.MESSAGE).sent()).isEqualTo(2);
        assertThat(harness.status(Lane.MESSAGE).delivered()).isEqualTo(1);
        assertThat(harness.status(Lane.MSGAPP).attached()).isFalse();
    }

    @Test
    void shouldDescribeStateOnOneLine() {
        harness.attach(StreamType.MESSAGE, new ScriptedSink());

        assertThat(harness.peer.toString())
                .doesNotContain("\n")
                .startsWith("peer " + PeerHarness.ID + " (PUSH) at [http://peer:2380], ")
                .contains("msgapp lane, CONNECTING, 0 messages waiting", "message lane, ATTACHED, 0 messages waiting");
    }

    @Test
    void shouldUseSingularWhenOneMessageIsWaiting() {
        harness.send(heartbeat(1));

        assertThat(harness.peer.toString()).contains("1 message waiting").doesNotContain("1 messages");
    }
}
