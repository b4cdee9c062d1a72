package dev.rafthttp.internal.stats;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.PeerFixture;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UnreachableReporterTest {
    private static final MemberId PEER = new MemberId(2);

    private final PeerFixture fixture = new PeerFixture();
    private final UnreachableReporter outage = new UnreachableReporter(
            fixture.scheduler,
            PEER,
            fixture.metrics::unreachable,
            new RaftReports(fixture.raft, fixture.executor, fixture.scheduler));

    @Test
    void shouldReportOnceWhenAnOutageBegins() {
        outage.lost();
        outage.lost();
        outage.lost();

        assertReports(1);
        assertThat(fixture.raft.unreachable()).containsExactly(PEER);
        assertThat(fixture.metrics.count("unreachable")).isEqualTo(1);
    }

    @Test
    void shouldNotReportOnTheThreadThatNotices() {
        outage.lost();

        assertThat(fixture.raft.unreachable()).isEmpty();
        assertThat(fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldReportOncePerSecondWhenMessagesAreLost() {
        for (int i = 0; i < 35; i++) {
            outage.lost();
            fixture.scheduler.advance(Duration.ofMillis(100));
        }

        assertReports(4);
    }

    @Test
    void shouldReportLossThatFollowsPreviousReportWithinASecond() {
        outage.lost();
        fixture.scheduler.advance(Duration.ofMillis(500));
        outage.lost();

        fixture.scheduler.advance(Duration.ofSeconds(10));

        assertReports(2);
    }

    @Test
    void shouldNotReportWhenNobodyNoticesAnything() {
        outage.lost();

        fixture.scheduler.advance(Duration.ofSeconds(10));

        assertReports(1);
    }

    @Test
    void shouldReportAtOnceWhenAnotherOutageBeginsMuchLater() {
        outage.lost();
        outage.ended();
        fixture.scheduler.advance(Duration.ofSeconds(1));

        outage.lost();

        assertReports(2);
    }

    @Test
    void shouldReportAtTheEndOfTheSecondWhenAnotherOutageBeginsWithinIt() {
        outage.lost();
        fixture.scheduler.advance(Duration.ofMillis(300));
        outage.ended();
        outage.lost();
        outage.lost();
        assertReports(1);

        fixture.scheduler.advance(Duration.ofMillis(699));
        assertReports(1);
        fixture.scheduler.advance(Duration.ofMillis(1));

        assertReports(2);
    }

    @Test
    void shouldNotReportLaterWhenThePeerHasBeenRemovedMeanwhile() {
        outage.lost();
        outage.ended();
        outage.lost();

        outage.close();
        fixture.scheduler.advance(Duration.ofSeconds(2));

        assertReports(1);
    }

    @Test
    void shouldReportOnceASecondWhenOutagesFollowEachOtherQuickly() {
        for (int i = 0; i < 2500; i++) {
            outage.lost();
            outage.ended();
            fixture.scheduler.advance(Duration.ofMillis(1));
        }

        assertReports(3);
    }

    @Test
    void shouldReportOnceWhenAPeerIsOnlyDialledInVain() {
        for (int dial = 0; dial < 200; dial++) {
            outage.dialFailed();
            fixture.scheduler.advance(Duration.ofMillis(225));
        }

        assertReports(1);
    }

    @Test
    void shouldReportMessagesThatAreLostWhileDialsFail() {
        outage.dialFailed();
        fixture.scheduler.advance(Duration.ofSeconds(30));
        outage.lost();
        outage.dialFailed();
        fixture.scheduler.advance(Duration.ofSeconds(1));
        outage.dialFailed();

        assertReports(2);
    }

    @Test
    void shouldReportADialThatFailsAfterThePeerWasReachable() {
        outage.dialFailed();
        outage.ended();
        fixture.scheduler.advance(Duration.ofSeconds(1));

        outage.dialFailed();

        assertReports(2);
    }

    private void assertReports(int count) {
        fixture.executor.runAll();
        assertThat(fixture.raft.unreachable()).hasSize(count);
    }
}
