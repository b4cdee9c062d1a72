package dev.rafthttp.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.Rejection.Origin;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.testkit.LogLines;
import java.io.EOFException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class OutageLogTest {
    private static final PeerException REFUSED = PeerException.unreachable("connection refused");

    private final VirtualScheduler clock = new VirtualScheduler();
    private final OutageLog outages = new OutageLog(new MemberId(0xb), clock, Level.WARN, Duration.ofSeconds(1), true);
    private final LogLines log = LogLines.of(OutageLog.class);

    @AfterEach
    void close() {
        log.close();
    }

    private void failForTwoSeconds(RaftTransportException cause) {
        for (int i = 0; i < 20; i++) {
            outages.dialFailed(cause);
            clock.advance(Duration.ofMillis(100));
        }
    }

    private List<String> lines() {
        return log.all().stream()
                .map(line -> line.getLevel() + " " + line.getFormattedMessage())
                .toList();
    }

    @Test
    void shouldLogOneWarningAndOneRecovery() {
        failForTwoSeconds(REFUSED);
        failForTwoSeconds(PeerException.unreachable("timed out"));
        outages.reached();
        outages.reached();

        assertThat(lines())
                .containsExactly("WARN connection refused; retrying", "INFO connected to peer b after 4000 ms");
    }

    @Test
    void shouldNotLogIsolatedFailures() {
        for (int i = 0; i < 3; i++) {
            outages.dialFailed(REFUSED);
            clock.advance(Duration.ofSeconds(1));
            outages.reached();
        }

        assertThat(lines()).isEmpty();
    }

    @Test
    void shouldWarnAboutCrashAfterEarlierCleanShutdown() {
        outages.expectShutdown(true);
        failForTwoSeconds(REFUSED);
        outages.reached();
        failForTwoSeconds(REFUSED);

        assertThat(lines())
                .containsExactly(
                        "INFO peer b has shut down",
                        "INFO connected to peer b after 2000 ms",
                        "WARN connection refused; retrying");
    }

    @Test
    void shouldWarnAboutOutageLongAfterGracefulClose() {
        outages.expectShutdown(true);
        clock.advance(Duration.ofMinutes(1));

        failForTwoSeconds(REFUSED);

        assertThat(log.warnings()).hasSize(1);
    }

    @Test
    void shouldWarnOnceWhenMemberRestartsMisconfigured() {
        outages.expectShutdown(true);
        failForTwoSeconds(REFUSED);

        failForTwoSeconds(new PeerException(FailureReason.WRONG_MEMBER, "wrong cluster"));
        failForTwoSeconds(REFUSED);

        assertThat(log.warnings()).containsExactly("wrong cluster; retrying");
    }

    @Test
    void shouldUseSingularWhenOneMessageWasDropped() {
        failForTwoSeconds(REFUSED);
        outages.messageDropped();
        outages.reached();

        assertThat(lines()).endsWith("INFO connected to peer b after 2000 ms (1 message dropped)");
    }

    @Test
    void shouldNameFailedPartWhenNodeAndThenSidecarDie() {
        OutageLog immediate = new OutageLog(new MemberId(0xb), clock, Level.WARN, Duration.ZERO, true);
        Rejection noNode = new Rejection(Origin.MEMBER, RejectionReason.NO_NODE, 503, Map.of(), "", "");

        immediate.streamLost(new EOFException());
        for (Exception cause : List.of(new RejectedException(noNode), new ConnectException())) {
            for (int i = 0; i < 20; i++) {
                immediate.dialFailed(PeerException.unreachable("dial failed", cause));
                clock.advance(Duration.ofMillis(100));
            }
        }

        assertThat(lines())
                .containsExactly(
                        "WARN lost connection to peer b: its node is down while its sidecar is running; reconnecting",
                        "INFO peer b is still unreachable: its sidecar is down");
    }
}
