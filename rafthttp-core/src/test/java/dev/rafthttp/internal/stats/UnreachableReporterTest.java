package dev.rafthttp.internal.stats;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.internal.config.TransportHooks;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UnreachableReporterTest {
    private static final MemberId PEER = new MemberId(2);

    private final PeerFixture fixture = new PeerFixture();
    private final UnreachableReporter reporter = new UnreachableReporter(
            fixture.scheduler,
            PEER,
            fixture.metrics::unreachable,
            new RaftReports(fixture.raft, fixture.executor, fixture.scheduler, TransportHooks.NONE));

    @Test
    void shouldReportOnceWhenOutageBegins() {
        reporter.lost();
        reporter.lost();
        reporter.lost();

        assertReports(1);
        assertThat(fixture.raft.unreachable()).containsExactly(PEER);
        assertThat(fixture.metrics.count("unreachable")).isEqualTo(1);
    }

    @Test
    void shouldNotReportOnCallerThread() {
        reporter.lost();

        assertThat(fixture.raft.unreachable()).isEmpty();
        assertThat(fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldReportOncePerSecondWhenMessagesAreLost() {
        for (int i = 0; i < 35; i++) {
            reporter.lost();
            fixture.scheduler.advance(Duration.ofMillis(100));
        }

        assertReports(4);
    }

    @Test
    void shouldDeferReportWhenPreviousReportWasRecent() {
        reporter.lost();
        fixture.scheduler.advance(Duration.ofMillis(500));
        reporter.lost();

        fixture.scheduler.advance(Duration.ofSeconds(10));

        assertReports(2);
    }

    @Test
    void shouldNotRepeatReportWithoutFurtherMessageLoss() {
        reporter.lost();

        fixture.scheduler.advance(Duration.ofSeconds(10));

        assertReports(1);
    }

    @Test
    void shouldReportImmediatelyWhenNewOutageBeginsAfterInterval() {
        reporter.lost();
        reporter.ended();
        fixture.scheduler.advance(Duration.ofSeconds(1));

        reporter.lost();

        assertReports(2);
    }

    @Test
    void shouldDeferReportWhenNewOutageBeginsWithinInterval() {
        reporter.lost();
        fixture.scheduler.advance(Duration.ofMillis(300));
        reporter.ended();
        reporter.lost();
        reporter.lost();
        assertReports(1);

        fixture.scheduler.advance(Duration.ofMillis(699));
        assertReports(1);
        fixture.scheduler.advance(Duration.ofMillis(1));

        assertReports(2);
    }

    @Test
    void shouldCancelDeferredReportWhenClosed() {
        reporter.lost();
        reporter.ended();
        reporter.lost();

        reporter.close();
        fixture.scheduler.advance(Duration.ofSeconds(2));

        assertReports(1);
    }

    @Test
    void shouldReportOncePerSecondWhenLinkFlaps() {
        for (int i = 0; i < 2500; i++) {
            reporter.lost();
            reporter.ended();
            fixture.scheduler.advance(Duration.ofMillis(1));
        }

        assertReports(3);
    }

    @Test
    void shouldReportOnceWhenDialsKeepFailing() {
        for (int dial = 0; dial < 200; dial++) {
            reporter.dialFailed();
            fixture.scheduler.advance(Duration.ofMillis(225));
        }

        assertReports(1);
    }

    @Test
    void shouldReportAgainWhenMessagesAreLostDuringOutage() {
        reporter.dialFailed();
        fixture.scheduler.advance(Duration.ofSeconds(30));
        reporter.lost();
        reporter.dialFailed();
        fixture.scheduler.advance(Duration.ofSeconds(1));
        reporter.dialFailed();

        assertReports(2);
    }

    @Test
    void shouldReportAgainWhenDialFailsAfterRecovery() {
        reporter.dialFailed();
        reporter.ended();
        fixture.scheduler.advance(Duration.ofSeconds(1));

        reporter.dialFailed();

        assertReports(2);
    }

    private void assertReports(int count) {
        fixture.executor.runAll();
        assertThat(fixture.raft.unreachable()).hasSize(count);
    }
}
