package dev.rafthttp.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingStats;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.spi.PeerEvent;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UnreachableReportsTest {
    private static final MemberId PEER = new MemberId(2);

    private final PeerFixture fixture = new PeerFixture();
    private final PeerEvents events = new RecordingStats(fixture).path;

    private void loseMessage() {
        events.dropped(Lane.MESSAGE, new QueuedMessage(Envelope.of(TestMessages.heartbeat(1))), DropReason.STREAM_LOST);
    }

    private void recover() {
        events.emit(new InternalEvent.Posted(Envelope.of(TestMessages.heartbeat(1)), 0));
    }

    private void failDial() {
        events.emit(new PeerEvent.DialFailed(StreamType.MESSAGE, PeerException.unreachable("refused"), false));
    }

    @Test
    void shouldReportOnceWhenOnePostFails() {
        PendingEvents pending = new PendingEvents(events);
        pending.postFailed(Envelope.of(TestMessages.heartbeat(1)), 0, false, PeerException.unreachable("refused"));
        pending.emit();
        advance(Duration.ofSeconds(10));

        assertReports(1);
    }

    @Test
    void shouldNotReportWhenDialIsCanceled() {
        events.emit(new PeerEvent.DialFailed(StreamType.MESSAGE, PeerException.unreachable("moved"), true));

        assertReports(0);
    }

    @Test
    void shouldReportOnceWhenOutageBegins() {
        loseMessage();
        loseMessage();
        loseMessage();

        assertReports(1);
        assertThat(fixture.raft.unreachable()).containsExactly(PEER);
        assertThat(fixture.metrics.count("unreachable")).isEqualTo(1);
    }

    @Test
    void shouldNotReportOnCallerThread() {
        loseMessage();

        assertThat(fixture.raft.unreachable()).isEmpty();
        assertThat(fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldReportOncePerSecondWhenMessagesAreLost() {
        for (int i = 0; i < 35; i++) {
            loseMessage();
            advance(Duration.ofMillis(100));
        }

        assertReports(4);
    }

    @Test
    void shouldDeferReportWhenPreviousReportWasRecent() {
        loseMessage();
        advance(Duration.ofMillis(500));
        loseMessage();

        advance(Duration.ofSeconds(10));

        assertReports(2);
    }

    @Test
    void shouldNotRepeatReportWithoutFurtherMessageLoss() {
        loseMessage();

        advance(Duration.ofSeconds(10));

        assertReports(1);
    }

    @Test
    void shouldReportImmediatelyWhenNewOutageBeginsAfterInterval() {
        loseMessage();
        recover();
        advance(Duration.ofSeconds(1));

        loseMessage();

        assertReports(2);
    }

    @Test
    void shouldDeferReportWhenNewOutageBeginsWithinInterval() {
        loseMessage();
        advance(Duration.ofMillis(300));
        recover();
        loseMessage();
        loseMessage();
        assertReports(1);

        advance(Duration.ofMillis(699));
        assertReports(1);
        advance(Duration.ofMillis(1));

        assertReports(2);
    }

    @Test
    void shouldCancelDeferredReportWhenClosed() {
        loseMessage();
        recover();
        loseMessage();

        events.health().close();
        advance(Duration.ofSeconds(2));

        assertReports(1);
    }

    @Test
    void shouldReportOncePerSecondWhenLinkFlaps() {
        for (int i = 0; i < 2500; i++) {
            loseMessage();
            recover();
            advance(Duration.ofMillis(1));
        }

        assertReports(3);
    }

    @Test
    void shouldReportOnceWhenDialsKeepFailing() {
        for (int dial = 0; dial < 200; dial++) {
            failDial();
            advance(Duration.ofMillis(225));
        }

        assertReports(1);
    }

    @Test
    void shouldReportAgainWhenMessagesAreLostDuringOutage() {
        failDial();
        advance(Duration.ofSeconds(30));
        loseMessage();
        failDial();
        advance(Duration.ofSeconds(1));
        failDial();

        assertReports(2);
    }

    @Test
    void shouldReportAgainWhenDialFailsAfterRecovery() {
        failDial();
        recover();
        advance(Duration.ofSeconds(1));

        failDial();

        assertReports(2);
    }

    private void assertReports(int count) {
        fixture.executor.runAll();
        assertThat(fixture.raft.unreachable()).hasSize(count);
    }

    /** Delivers the pending report first, because it would absorb the next one. */
    private void advance(Duration time) {
        fixture.executor.runAll();
        fixture.scheduler.advance(time);
    }
}
