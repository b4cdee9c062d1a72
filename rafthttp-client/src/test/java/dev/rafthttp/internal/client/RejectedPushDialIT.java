package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MSGAPP;
import static dev.rafthttp.internal.client.Transports.NOWHERE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.lane;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests redialing in the push dialect after a dial is rejected or times out. */
class RejectedPushDialIT extends DialFixture {
    /**
     * Matches the error for a dial timeout. The value varies, because the timeout doubles each time it expires and the
     * first dial may fail for a different reason.
     */
    private static final String TIMED_OUT = " did not accept the stream within (300|600|1200) ms; ";

    RejectedPushDialIT() throws IOException {
        super(OUTAGE_LOG);
    }

    private void rejectStreams(String status, String body) {
        for (String request : List.of(STREAM_MSGAPP, STREAM_MESSAGE)) {
            peer.on(request, (headers, in, out) -> out.write(ReceivedHeaders.ascii(refusal(status, body))));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "410 Gone, removed member, this member was removed from the cluster (410)",
        "412 Precondition Failed, cluster ID mismatch, 'belongs to another cluster (ID dead)'",
        "412 Precondition Failed, incompatible version, rejected this member's version",
        "412 Precondition Failed, to field mismatch, has a different member ID",
    })
    void shouldBackOffWhenRejectionIsPermanent(String status, String body, String logged) {
        rejectStreams(status, body);
        start(config().redial(Duration.ofMillis(1), Duration.ofMillis(1), NEVER), peer.url());

        await().untilAsserted(() -> assertThat(log.texts())
                .hasSize(1)
                .allSatisfy(line -> assertThat(line).contains("peer b2 ").contains(logged)));
        // At the normal retry interval, there would be hundreds of dials during this wait.
        await().during(Duration.ofMillis(500))
                .until(() -> peer.requests(STREAM_MESSAGE).size() == 1);
    }

    @ParameterizedTest
    @CsvSource({
        "403 Forbidden, RBAC: access denied",
        "403 Forbidden, cannot process message from removed member",
        "404 Not Found, error sender not found",
        "404 Not Found, invalid path",
        "405 Method Not Allowed, Method Not Allowed",
        "412 Precondition Failed, something newer",
        "500 Internal Server Error, error processing raft message",
        "503 Service Unavailable, ''",
    })
    void shouldRedialAndLogOnceWhenRejectionIsTransient(String status, String body) {
        rejectStreams(status, body);
        start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), peer.url());

        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= 5
                && peer.requests(STREAM_MSGAPP).size() >= 5);
        assertThat(log.texts())
                .hasSize(1)
                .allSatisfy(line -> assertThat(line)
                        .endsWith(" responded with " + status.substring(0, 3) + " \"" + body + "\"; retrying"));
        // Wait for the notification, because the Raft callback is invoked asynchronously.
        await().until(() -> reports.unreachable().contains(REMOTE));
        assertThat(reports.removals()).isEmpty();
    }

    @Test
    void shouldReconnectWhenPermanentRejectionIsResolved() {
        rejectStreams("412 Precondition Failed", "cluster ID mismatch");
        start(config(), peer.url());
        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= 2);

        peer.acceptStreams();

        peer.awaitStream(Lane.MESSAGE);
        peer.awaitStream(Lane.MSGAPP);
    }

    @Test
    void shouldReadRejectionAfter100Continue() {
        for (String request : List.of(STREAM_MSGAPP, STREAM_MESSAGE)) {
            peer.on(
                    request,
                    (headers, in, out) -> out.write(ReceivedHeaders.ascii(
                            ScriptedStream.CONTINUE + refusal("412 Precondition Failed", "cluster ID mismatch"))));
        }
        start(config().redial(Duration.ofMillis(1), Duration.ofMillis(1), NEVER), peer.url());

        await().untilAsserted(() -> assertThat(log.texts())
                .hasSize(1)
                .allSatisfy(line -> assertThat(line).contains("belongs to another cluster (ID dead)")));
    }

    @Test
    void shouldNotWarnAgainWhenRejectionReasonChanges() {
        rejectStreams("404 Not Found", "error sender not found");
        start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), peer.url());
        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= 3);

        rejectStreams("400 Bad Request", "invalid from");

        await().untilAsserted(() -> assertThat(log.texts())
                .satisfiesExactly(
                        line -> assertThat(line).contains("responded with 404"),
                        line -> assertThat(line).contains("responded with 400")));
        assertThat(log.warnings()).hasSize(1);
    }

    @Test
    void shouldLogRejectionOncePerUrl() throws IOException {
        rejectStreams("404 Not Found", "error sender not found");
        try (ScriptedPeer other = ScriptedPeer.listening()) {
            other.respond(STREAM_MESSAGE, refusal("404 Not Found", "error sender not found"));
            other.respond(STREAM_MSGAPP, refusal("404 Not Found", "error sender not found"));
            start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), peer.url(), other.url());

            await().until(() -> other.requests(STREAM_MESSAGE).size() >= 4
                    && other.requests(STREAM_MSGAPP).size() >= 4);
        }

        assertThat(log.texts().stream().filter(line -> line.contains("responded with")))
                .hasSize(2);
    }

    @Test
    void shouldLogOnceWhenPeerRepeatedlyDisconnects() {
        for (String request : List.of(STREAM_MSGAPP, STREAM_MESSAGE)) {
            peer.on(request, (headers, in, out) -> {
                throw new SocketException("hang up");
            });
        }
        start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), peer.url());

        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= 5
                && peer.requests(STREAM_MSGAPP).size() >= 5);
        assertThat(log.texts()).hasSize(1);
    }

    @Test
    void shouldLogOnceWhenConnectionIsRefused() {
        start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), NOWHERE);

        await().untilAsserted(() -> assertThat(log.texts()).hasSize(1));
        await().during(Duration.ofMillis(300)).until(() -> log.texts().size() == 1);
        assertThat(log.texts())
                .allSatisfy(line -> assertThat(line)
                        .contains("peer b2 cannot be reached at " + NOWHERE)
                        .contains("Connection refused"));
    }

    @Test
    void shouldReportRemovalOnceWhenStreamsAndPostsAreRejected() {
        rejectStreams("410 Gone", "removed member");
        peer.respond(POST, refusal("403 Forbidden", "cannot process message from removed member"));
        start(config(), peer.url());
        await().until(() -> peer.requests(STREAM_MSGAPP).size() >= 2
                && peer.requests(STREAM_MESSAGE).size() >= 2);
        manager.send(Transports.snapshot(1));

        await().until(() -> lane(manager, Lane.PIPELINE).dropped().size() == 1);

        await().until(() -> !reports.removals().isEmpty());
        assertThat(reports.removals())
                .singleElement()
                .satisfies(cause -> assertThat(cause).hasMessageContaining("peer b2 at " + peer.url()));
        assertThat(manager.status().removed())
                .hasValueSatisfying(removal -> assertThat(removal.reason()).contains("(410)"));
    }

    @ParameterizedTest
    @CsvSource({
        "403 Forbidden, RBAC: access denied",
        "403 Forbidden, ''",
        "403 Forbidden, cannot process message to mismatch member",
        "410 Gone, removed member",
    })
    void shouldNotReportRemovalWhenPostIsRejectedForOtherReason(String status, String body) {
        rejectStreams("404 Not Found", "error sender not found");
        peer.respond(POST, refusal(status, body));
        start(config(), peer.url());
        await().until(() -> !log.texts().isEmpty());

        manager.send(Transports.snapshot(1));

        await().until(() ->
                reports.snapshots().size() == 1 && reports.unreachable().contains(REMOTE));
        assertThat(lane(manager, Lane.PIPELINE).dropped()).containsEntry(DropReason.REJECTED, 1L);
        assertThat(reports.removals()).isEmpty();
        assertThat(manager.status().removed()).isEmpty();
    }

    @Test
    void shouldReportRemovalFromPostResponse() {
        Instant started = Instant.now();
        peer.respond(POST, refusal("403 Forbidden", "cannot process message from removed member"));
        start(config(), peer.url());
        await().until(() -> !log.texts().isEmpty());

        manager.send(Transports.snapshot(1));

        await().untilAsserted(() -> assertThat(reports.removals()).hasSize(1));
        assertThat(manager.status().removed()).hasValueSatisfying(removal -> {
            assertThat(removal.reportedBy()).isEqualTo(REMOTE);
            assertThat(removal.reason()).contains("peer b2 at " + peer.url()).contains("(403)");
            assertThat(removal.since()).isBetween(started, Instant.now());
        });
    }

    @Test
    void shouldDialNextUrlWhenConnectFails() {
        peer.acceptStreams();
        start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), NOWHERE, peer.url());

        peer.awaitStream(Lane.MESSAGE);
        peer.awaitStream(Lane.MSGAPP);
    }

    @Test
    void shouldDialNewUrlWhenPeerIsUpdated() {
        peer.acceptStreams();
        start(config().redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER), NOWHERE);
        await().until(() -> !log.texts().isEmpty());

        manager.updatePeer(REMOTE, List.of(peer.url()));

        peer.awaitStream(Lane.MESSAGE);
        peer.awaitStream(Lane.MSGAPP);
    }

    @Test
    void shouldTimeOutDialWhenPeerIsUnresponsive() {
        AtomicInteger disconnects = new AtomicInteger();
        for (String request : List.of(STREAM_MSGAPP, STREAM_MESSAGE)) {
            peer.on(request, (headers, in, out) -> {
                in.transferTo(OutputStream.nullOutputStream());
                disconnects.incrementAndGet();
            });
        }
        start(config().dialTimeout(Duration.ofMillis(300)), peer.url());

        await().untilAsserted(() -> assertThat(disconnects).hasValueGreaterThanOrEqualTo(4));
        assertThat(log.texts())
                .anySatisfy(line -> assertThat(line).containsPattern("peer b2 at " + peer.url() + TIMED_OUT));
    }

    /** Returns the reason for the message lane's last failure. */
    private String lastFailure() {
        return manager.status().peers().get(0).lanes().get(Lane.MESSAGE).lastFailure().stream()
                .map(failure -> failure.reason())
                .findAny()
                .orElse("");
    }

    /** With a fixed timeout, every dial would fail if the peer always took longer than that timeout to respond. */
    @Test
    void shouldIncreaseTimeoutWhenDialTimesOut() {
        peer.on(STREAM_MESSAGE, (headers, in, out) -> in.transferTo(OutputStream.nullOutputStream()));
        start(config().dialTimeout(Duration.ofMillis(300)), peer.url());

        await().until(() -> lastFailure().endsWith(" did not accept the stream within 1200 ms"));
        int dials = peer.requests(STREAM_MESSAGE).size();
        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= dials + 2);
        await("timeout capped at four times the base").until(() -> lastFailure().endsWith(" 1200 ms"));
        assertThat(log.texts()).hasSize(1);
    }

    @Test
    void shouldTimeOutDialWhenPeerSendsOnly100Continue() {
        peer.on(STREAM_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(ScriptedStream.CONTINUE));
            in.transferTo(OutputStream.nullOutputStream());
        });
        start(config().dialTimeout(Duration.ofMillis(300)), peer.url());

        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= 3);
        assertThat(lastFailure() + "; ").containsPattern(TIMED_OUT);
    }

    @Test
    void shouldAbortDialWhenResponseHeadersExceedLimit() {
        peer.on(STREAM_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii("HTTP/1.1 200 OK\r\nX-Endless: " + "a".repeat(16 << 10)));
            in.transferTo(OutputStream.nullOutputStream());
        });

        start(config().dialTimeout(Duration.ofMinutes(5)), peer.url());

        await().until(() -> peer.requests(STREAM_MESSAGE).size() >= 2);
    }
}
