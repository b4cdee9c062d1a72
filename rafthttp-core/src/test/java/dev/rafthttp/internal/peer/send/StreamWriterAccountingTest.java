package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the writer's sent, delivered and in-doubt counters and its round-trip measurements. */
class StreamWriterAccountingTest {
    private static final PeerException RESET = PeerException.unreachable("connection reset");

    private final WriterHarness harness = new WriterHarness();
    private final ScriptedSink sink = new ScriptedSink();

    @Test
    void shouldCountUnacknowledgedMessagesAsInDoubtWhenStreamFails() {
        OutboundStream stream = harness.attach(sink);
        for (int i = 1; i <= 5; i++) {
            harness.send(heartbeat(i));
        }
        stream.acknowledged(new Acknowledgement(3, 0, 0));

        stream.close(RESET);

        assertCounts(5, 3, 2);
        assertThat(harness.fixture.metrics.count("inDoubt", Lane.MESSAGE)).isEqualTo(2);
        assertThat(harness.fixture.metrics.count("sent", Lane.MESSAGE, MessageType.MsgHeartbeat))
                .isEqualTo(5);
    }

    @Test
    void shouldNotCountAcknowledgedMessagesAsInDoubt() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        stream.acknowledged(new Acknowledgement(2, 0, 0));

        stream.close(RESET);

        assertCounts(2, 2, 0);
    }

    @Test
    void shouldCountMessageAsInDoubtWhenWriteFails() {
        harness.attach(sink.failAtOnce());

        harness.send(heartbeat(1));

        assertCounts(1, 0, 1);
    }

    @Test
    void shouldRestartAckCountWhenStreamIsReplaced() {
        OutboundStream old = harness.attach(sink);
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        old.acknowledged(new Acknowledgement(1, 0, 0));
        OutboundStream stream = harness.attach(new ScriptedSink());
        harness.send(heartbeat(3));

        stream.acknowledged(new Acknowledgement(1, 0, 0));

        assertCounts(3, 2, 1);
        assertThat(harness.writer.isAttached()).isTrue();
    }

    @Test
    void shouldIgnoreAckWhenStreamIsClosed() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));
        stream.close(RESET);

        stream.acknowledged(new Acknowledgement(1, 0, 0));
        stream.acknowledged(new Acknowledgement(7, 0, 0));

        assertCounts(1, 0, 1);
    }

    @Test
    void shouldCloseStreamWhenAckExceedsSentCount() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));

        stream.acknowledged(new Acknowledgement(2, 0, 0));

        assertThat(sink.closeCause())
                .hasMessage("invalid acknowledgement: delivered message count 2 is out of range (1 sent,"
                        + " 0 already acknowledged)");
        assertCounts(1, 0, 1);
    }

    @Test
    void shouldCloseStreamWhenAckCountDecreases() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        stream.acknowledged(new Acknowledgement(2, 0, 0));

        stream.acknowledged(new Acknowledgement(1, 0, 0));

        assertThat(sink.closeCause())
                .hasMessage("invalid acknowledgement: delivered message count 1 is out of range (2 sent,"
                        + " 2 already acknowledged)");
        assertCounts(2, 2, 0);
    }

    @Test
    void shouldCloseStreamWhenAckOverflowsSignedLong() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));

        stream.acknowledged(new Acknowledgement(-1, 0, 0));

        assertThat(sink.closeCause())
                .hasMessage("invalid acknowledgement: delivered message count 18446744073709551615"
                        + " is out of range (1 sent, 0 already acknowledged)");
    }

    @Test
    void shouldNotCountDeliveriesWhenDialectHasNoAcks() {
        OutboundStream stream = harness.attach(sink, false);
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        assertCounts(2, 0, 0);

        stream.close(RESET);

        assertCounts(2, 0, 0);
    }

    @Test
    void shouldCountFailedBatchAsInDoubtWhenDialectHasNoAcks() {
        harness.attach(sink.completeManually(), false);
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        harness.send(heartbeat(3));
        harness.succeed(sink);

        sink.fail(new IOException("broken pipe"));

        assertCounts(3, 0, 2);
        assertThat(harness.fixture.metrics.count("inDoubt", Lane.MESSAGE)).isEqualTo(2);
    }

    @Test
    void shouldMeasureLinkHeartbeatRoundTrip() {
        OutboundStream stream = harness.attach(sink);
        writeLinkHeartbeat();
        harness.fixture.scheduler.advance(Duration.ofMillis(7));

        stream.acknowledged(new Acknowledgement(0, 0, 1));

        assertThat(harness.fixture.metrics.roundTrips()).containsExactly(7_000_000L);
        assertThat(harness.writer.status().roundTripP50Nanos()).isEqualTo(7_000_000);
    }

    @Test
    void shouldNotMeasureRoundTripWithoutPendingLinkHeartbeat() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));

        stream.acknowledged(new Acknowledgement(1, 0, 0));
        writeLinkHeartbeat();
        stream.acknowledged(new Acknowledgement(1, 0, 1));
        stream.acknowledged(new Acknowledgement(1, 0, 1));

        assertThat(harness.fixture.metrics.roundTrips()).hasSize(1);
    }

    @Test
    void shouldMeasureRoundTripsOfOverlappingLinkHeartbeats() {
        OutboundStream stream = harness.attach(sink);
        writeLinkHeartbeat();
        writeLinkHeartbeat();
        harness.fixture.scheduler.advance(Duration.ofMillis(100));
        stream.acknowledged(new Acknowledgement(0, 0, 1));
        harness.fixture.scheduler.advance(Duration.ofMillis(500));
        stream.acknowledged(new Acknowledgement(0, 0, 2));

        assertThat(harness.fixture.metrics.roundTrips()).containsExactly(600_000_000L, 600_000_000L);
    }

    @Test
    void shouldMeasureRoundTripWhileMessagesAreSent() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));
        harness.fixture.scheduler.advance(Duration.ofMillis(500));
        harness.send(heartbeat(2));
        harness.tick();
        harness.fixture.scheduler.advance(Duration.ofMillis(3));

        // Simulate an acknowledgement that the peer sent before it received the link heartbeat.
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        assertThat(harness.fixture.metrics.roundTrips()).isEmpty();
        harness.fixture.scheduler.advance(Duration.ofMillis(4));
        stream.acknowledged(new Acknowledgement(2, 0, 1));

        assertThat(harness.fixture.metrics.roundTrips()).containsExactly(7_000_000L);
    }

    @Test
    void shouldKeepRoundTripsAccurateWhenPeerRejectsMessage() {
        OutboundStream stream = harness.attach(sink);

        for (int round = 1; round <= 60; round++) {
            harness.send(heartbeat(round));
            writeLinkHeartbeat();
            harness.fixture.scheduler.advance(Duration.ofMillis(7));
            int rejected = round < 20 ? 0 : 1;
            stream.acknowledged(new Acknowledgement(round - rejected, rejected, round));
        }

        assertThat(harness.fixture.metrics.roundTrips()).hasSize(60).containsOnly(7_000_000L);
    }

    @Test
    void shouldUseProbesWhenAcksOmitLinkHeartbeatCount() {
        OutboundStream full = harness.attach(sink);
        writeLinkHeartbeat();
        full.acknowledged(new Acknowledgement(0, 0, 1));
        harness.attach(new ScriptedSink());
        harness.fixture.executor.runAll();
        long before = harness.stats.path.health().detector().dialNanos(0);

        harness.stats.path.health().probed(new ProbeStatus(true, 9_000_000, 0));

        assertThat(harness.stats.path.health().detector().dialNanos(0)).isGreaterThan(before);
    }

    @ParameterizedTest
    @CsvSource({"1, 3, 1", "3, 1, 1", "1, 0, 1", "1, -1, 1", "1, 1, 2", "1, 1, 0", "1, 1, -1"})
    void shouldCloseStreamWhenFullAckIsInconsistent(long delivered, long rejected, long linkHeartbeats) {
        OutboundStream stream = harness.attach(sink);
        for (int i = 1; i <= 3; i++) {
            harness.send(heartbeat(i));
        }
        writeLinkHeartbeat();
        stream.acknowledged(new Acknowledgement(1, 1, 1));
        assertThat(harness.writer.isAttached()).isTrue();

        stream.acknowledged(new Acknowledgement(delivered, rejected, linkHeartbeats));

        assertThat(sink.closeCause()).hasMessageStartingWith("invalid acknowledgement");
        assertThat(harness.account().delivered()).isEqualTo(1);
    }

    private void writeLinkHeartbeat() {
        int before = sink.writes().size();
        harness.fixture.scheduler.advance(Duration.ofMillis(500));
        harness.tick();
        assertThat(sink.writes()).hasSize(before + 1);
    }

    private void assertCounts(long sent, long delivered, long inDoubt) {
        assertThat(harness.account().sent()).as("sent").isEqualTo(sent);
        assertThat(harness.account().delivered()).as("delivered").isEqualTo(delivered);
        assertThat(harness.account().inDoubt()).as("in doubt").isEqualTo(inDoubt);
    }
}
