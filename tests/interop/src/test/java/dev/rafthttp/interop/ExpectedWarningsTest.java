package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class ExpectedWarningsTest {
    private static final String STOPPED = "failed to process Raft message";

    private final ExpectedWarnings expectedWarnings = new ExpectedWarnings();

    private static LogScan.Line line(String member, String message, String fields) {
        return new LogScan.Line(
                member,
                Instant.EPOCH,
                "warn",
                "rafthttp/peer.go:1",
                message,
                "{\"msg\":\"" + message + "\"," + fields + "}");
    }

    @Test
    void shouldMatchOnlyKnownWarningsAboutDisruptedMember() {
        expectedWarnings.markDisrupted("b", "2d6ad8dfaeaf7635");

        assertThat(expectedWarnings.matches(line("a", "peer became inactive", "\"peer-id\":\"2d6ad8dfaeaf7635\"")))
                .isTrue();
        assertThat(expectedWarnings.matches(line("a", "peer became inactive", "\"peer-id\":\"fa382b6b47c3c31\"")))
                .isFalse();
        assertThat(expectedWarnings.matches(line("b", "request cluster ID mismatch", "")))
                .isFalse();
    }

    /** A removed member stops Raft while messages are still arriving. */
    @Test
    void shouldAllowWarningOnlyFromSpecifiedMember() {
        expectedWarnings.allowFrom("d", STOPPED + ".*raft: stopped");

        assertThat(expectedWarnings.matches(line("d", STOPPED, "\"error\":\"raft: stopped\"")))
                .isTrue();
        assertThat(expectedWarnings.matches(line("a", STOPPED, "\"error\":\"raft: stopped\"")))
                .as("same line from another member")
                .isFalse();
        assertThat(expectedWarnings.matches(line("d", STOPPED, "\"error\":\"raft: proposal dropped\"")))
                .isFalse();
    }

    @Test
    void shouldMatchGlobalPatternForAnyMember() {
        expectedWarnings.allow("rejecting member add request.*unhealthy cluster");

        assertThat(expectedWarnings.matches(
                        line("c", "rejecting member add request", "\"error\":\"unhealthy cluster\"")))
                .isTrue();
    }
}
