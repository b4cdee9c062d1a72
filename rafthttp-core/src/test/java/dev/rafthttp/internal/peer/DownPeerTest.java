package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.receive.StreamOrigin;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.spi.PeerEvent;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which events mean that a peer is down. It starts with a message stream in each direction. */
class DownPeerTest {
    private final PeerHarness harness = new PeerHarness(builder -> builder.streamTimeout(Duration.ofSeconds(5)), false);
    private final OutboundStream outbound = harness.attach(StreamType.MESSAGE, new ScriptedSink());
    private final StreamReceiver inbound = harness.accept(StreamType.MESSAGE);

    @BeforeEach
    void start() {
        harness.peer.start();
        harness.peer.identity().incarnationAnnounced(new Incarnation("a", 0));
        receive();
    }

    private void receive() {
        assertThat(inbound.receive(PeerHarness.frames(heartbeat(1)))).isTrue();
        harness.settle();
    }

    private void cutStreams() {
        outbound.responseEnded(new EOFException());
        inbound.close(new EOFException());
    }

    private void failDial(IOException cause) {
        var failure = PeerException.unreachable("cannot dial", cause);
        harness.peer.events().emit(new PeerEvent.DialFailed(StreamType.MESSAGE, failure, false));
    }

    private int reports() {
        harness.settle();
        return harness.raft.down().size();
    }

    @Test
    void shouldReportOnceWhenRedialIsRefused() {
        cutStreams();
        assertThat(reports()).isZero();

        failDial(new ConnectException());
        assertThat(reports()).isOne();

        failDial(new ConnectException());
        harness.pass(10_000);
        harness.peer.identity().incarnationAnnounced(new Incarnation("b", 0));
        assertThat(reports()).isOne();
    }

    @Test
    void shouldWaitForEndOfInboundStreamWhenRedialIsRefused() {
        outbound.responseEnded(new EOFException());
        failDial(new ConnectException());
        receive();
        assertThat(reports()).isZero();

        inbound.close(new EOFException());

        assertThat(reports()).isOne();
    }

    @Test
    void shouldReportOnlyRepeatedFailuresWhenTheirCauseIsUnknown() {
        cutStreams();
        failDial(new EOFException());
        failDial(new EOFException());
        assertThat(reports()).isZero();

        failDial(new EOFException());

        assertThat(reports()).isOne();
    }

    @Test
    void shouldReportRestartButNotLateResponseOfPredecessor() {
        inbound.close(new EOFException());
        var origin = new StreamOrigin("host", 1, "", new Incarnation("b", 0));
        assertThat(harness.peer.identity().claimStream(StreamType.MESSAGE, origin))
                .isEmpty();
        assertThat(reports()).isOne();

        harness.attach(StreamType.MESSAGE, new ScriptedSink());
        harness.peer.identity().incarnationAnnounced(new Incarnation("a", 0));

        assertThat(reports()).isOne();
    }

    @Test
    void shouldReportEachSilenceOnce() {
        harness.pass(1400);
        assertThat(reports()).isZero();
        harness.pass(1000);
        assertThat(reports()).isOne();

        outbound.acknowledged(new Acknowledgement(0, 0, 1));
        harness.pass(1400);
        assertThat(reports()).isOne();
        harness.pass(10_000);
        assertThat(reports()).isEqualTo(2);
    }

    @Test
    void shouldReportSilenceWhenNoStreamIsLeft() {
        cutStreams();

        harness.pass(1700);

        assertThat(reports()).isOne();
    }

    private void keepReceiving(int millis) {
        for (int passed = 0; passed < millis; passed += 100) {
            harness.pass(100);
            receive();
        }
    }

    @Test
    void shouldReportAfterEachTimeoutWhenPeerSendsButDoesNotAcknowledge() {
        keepReceiving(2800);
        assertThat(harness.raft.unreachable()).isNotEmpty();
        assertThat(reports()).isZero();

        keepReceiving(1200);
        assertThat(reports()).isOne();

        keepReceiving(1500);
        assertThat(reports()).isEqualTo(2);
    }

    @Test
    void shouldReportEachTimeThatPeerSendsButRefusesDialsForTheTimeout() {
        OutboundStream stream = outbound;
        for (int outages = 0; outages < 2; outages++) {
            stream.responseEnded(new EOFException());
            failDial(new ConnectException());
            keepReceiving(1000);
            assertThat(reports()).isEqualTo(outages);

            keepReceiving(1000);
            assertThat(reports()).isEqualTo(outages + 1);
            stream = harness.attach(StreamType.MESSAGE, new ScriptedSink());
            keepReceiving(1000);
        }
    }

    @Test
    void shouldNotReportWhenThisProcessWasPaused() {
        harness.fixture.scheduler.pause(Duration.ofSeconds(10));
        cutStreams();

        harness.pass(1000);

        assertThat(reports()).isZero();
    }
}
