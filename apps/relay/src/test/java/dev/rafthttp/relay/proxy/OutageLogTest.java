package dev.rafthttp.relay.proxy;

import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.error.ClusterMismatchException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.testkit.LogLines;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OutageLogTest {
    private static final PeerUnreachableException REFUSED = new PeerUnreachableException("connection refused");

    private final VirtualScheduler clock = new VirtualScheduler();
    private final OutageLog outages = new OutageLog(clock);
    private final LogLines log = LogLines.of(OutageLog.class);

    @AfterEach
    void close() {
        log.close();
    }

    private void failForTwoSeconds(MemberId member, RaftTransportException cause) {
        for (int i = 0; i < 20; i++) {
            outages.onDialFailed(member, cause);
            clock.advance(Duration.ofMillis(100));
        }
    }

    private List<String> lines() {
        return log.all().stream()
                .map(line -> line.getLevel() + " " + line.getFormattedMessage())
                .toList();
    }

    @Test
    void shouldLogOneWarningAndOneRecoveryPerMember() {
        failForTwoSeconds(B, REFUSED);
        failForTwoSeconds(C, REFUSED);
        failForTwoSeconds(B, new PeerUnreachableException("timed out"));
        outages.onDialSucceeded(B);
        outages.onDialSucceeded(B);

        assertThat(lines())
                .containsExactly(
                        "WARN member b is unreachable: connection refused",
                        "WARN member c is unreachable: connection refused",
                        "INFO member b is reachable again after 6 s");
    }

    @Test
    void shouldNotLogIsolatedFailures() {
        for (int i = 0; i < 3; i++) {
            outages.onDialFailed(B, REFUSED);
            clock.advance(Duration.ofSeconds(1));
            outages.onDialSucceeded(B);
        }

        assertThat(lines()).isEmpty();
    }

    @Test
    void shouldWarnAboutCrashAfterEarlierCleanShutdown() {
        outages.onClosedGracefully(B);
        failForTwoSeconds(B, REFUSED);
        outages.onDialSucceeded(B);
        failForTwoSeconds(B, REFUSED);

        assertThat(lines())
                .containsExactly(
                        "INFO member b has shut down",
                        "INFO member b is reachable again after 2 s",
                        "WARN member b is unreachable: connection refused");
    }

    @Test
    void shouldWarnAboutOutageLongAfterGracefulClose() {
        outages.onClosedGracefully(B);
        clock.advance(Duration.ofMinutes(1));

        failForTwoSeconds(B, REFUSED);

        assertThat(log.warnings()).hasSize(1);
    }

    @Test
    void shouldWarnOnceWhenMemberRestartsMisconfigured() {
        outages.onClosedGracefully(B);
        failForTwoSeconds(B, REFUSED);

        failForTwoSeconds(B, new ClusterMismatchException("wrong cluster"));
        failForTwoSeconds(B, REFUSED);

        assertThat(log.warnings()).containsExactly("member b is unreachable: wrong cluster");
    }
}
