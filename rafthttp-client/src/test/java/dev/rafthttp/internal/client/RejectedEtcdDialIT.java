package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MSGAPP;
import static dev.rafthttp.internal.client.Transports.LOCAL;
import static dev.rafthttp.internal.client.Transports.NOWHERE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static dev.rafthttp.internal.client.Transports.pullConfig;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests rejected dials and redialing in etcd's dialect. */
class RejectedEtcdDialIT extends DialFixture {
    RejectedEtcdDialIT() throws IOException {
        super(OUTAGE_LOG);
    }

    /** Returns a configuration that redials quickly, except after a permanent rejection. */
    private static TestConfig fastRedialConfig() {
        return pullConfig()
                .pullStreams(Timeouts.LONG, Duration.ofMillis(1))
                .redial(Duration.ofMillis(1), Duration.ofMillis(1), NEVER);
    }

    private void respondToStreams(String bytes) {
        peer.respond(PULL_MSGAPP, bytes);
        peer.respond(PULL_MESSAGE, bytes);
    }

    private void awaitOneDialOfEachLane() {
        // At the normal retry interval, there would be hundreds of dials during this wait.
        await().during(Duration.ofMillis(500))
                .until(() -> peer.requests(PULL_MESSAGE).size() == 1
                        && peer.requests(PULL_MSGAPP).size() == 1);
    }

    @ParameterizedTest
    @CsvSource({
        "410 Gone, removed member, this member was removed from the cluster (410)",
        "412 Precondition Failed, cluster ID mismatch, 'belongs to another cluster (ID dead)'",
        "412 Precondition Failed, incompatible version, rejected this member's version",
        "412 Precondition Failed, to field mismatch, has a different member ID",
    })
    void shouldBackOffAndLogOnceWhenRejectionIsPermanent(String status, String body, String logged) {
        respondToStreams(refusal(status, body));
        start(fastRedialConfig(), peer.url());

        await().untilAsserted(() -> assertThat(log.texts())
                .hasSize(1)
                .allSatisfy(line -> assertThat(line).contains("peer b2 ").contains(logged)));
        awaitOneDialOfEachLane();
    }

    @Test
    void shouldReportRemovalOnceWhenBothStreamsReturn410() {
        respondToStreams(refusal("410 Gone", "removed member"));
        start(pullConfig(), peer.url());

        await().until(() -> peer.requests(PULL_MSGAPP).size() >= 3
                && peer.requests(PULL_MESSAGE).size() >= 3);
        // Wait for the notification, because the Raft callback is invoked asynchronously.
        await().until(() -> !reports.removals().isEmpty());
        assertThat(reports.removals())
                .singleElement()
                .satisfies(cause -> assertThat(cause).hasMessageContaining("peer b2 at " + peer.url()));
    }

    @ParameterizedTest
    @CsvSource({
        "403 Forbidden, RBAC: access denied",
        "403 Forbidden, cannot process message from removed member",
        "404 Not Found, error sender not found",
        "404 Not Found, invalid path",
        "405 Method Not Allowed, Method Not Allowed",
        "412 Precondition Failed, something newer",
        "301 Moved Permanently, <a href=\"/raft/stream/\">Moved Permanently</a>.",
        "204 No Content, ''",
        "500 Internal Server Error, out of order",
        "503 Service Unavailable, ''",
    })
    void shouldRedialAndLogOnceWhenRejectionIsTransient(String status, String body) {
        respondToStreams(refusal(status, body));
        start(fastRedialConfig(), peer.url());

        await().until(() -> peer.requests(PULL_MESSAGE).size() >= 5
                && peer.requests(PULL_MSGAPP).size() >= 5);
        assertThat(log.texts())
                .hasSize(1)
                .allSatisfy(line -> assertThat(line).contains(" responded with " + status.substring(0, 3)));
        await().until(() -> reports.unreachable().contains(REMOTE));
        assertThat(reports.removals()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SSH-2.0-OpenSSH_9.2\r\n\r\n",
                "\r\n",
                "HTTP/9.9 200 OK\r\nX-Etcd-Cluster-ID: c1\r\n\r\n",
                "HTTP/1.1 two\r\n\r\n"
            })
    void shouldRedialWhenResponseIsNotHttp(String garbage) {
        for (String request : List.of(PULL_MSGAPP, PULL_MESSAGE)) {
            peer.on(request, (headers, in, out) -> {
                out.write(ReceivedHeaders.ascii(garbage));
                throw new java.net.SocketException("hang up");
            });
        }
        start(fastRedialConfig(), peer.url());

        await().until(() -> peer.requests(PULL_MESSAGE).size() >= 5
                && peer.requests(PULL_MSGAPP).size() >= 5);
        // Do not check the logged failure reason, because Jetty reports most of these malformed responses as status
        // 400.
        assertThat(log.texts()).hasSize(1).allSatisfy(line -> assertThat(line).contains("peer b2 "));
    }

    @ParameterizedTest
    @CsvSource({
        "'', 'has version 2.0.0, below the minimum supported version 3.0.0'",
        "'X-Server-Version: 2.3.8\r\n', 'has version 2.3.8, below the minimum supported version 3.0.0'",
        "'X-Server-Version: three\r\n', 'sent an invalid version \"three\": expected major.minor.patch'",
    })
    void shouldCloseStreamAndBackOffWhenVersionIsIncompatible(String field, String logged) {
        AtomicInteger disconnects = new AtomicInteger();
        for (Lane lane : List.of(Lane.MSGAPP, Lane.MESSAGE)) {
            peer.on(lane == Lane.MSGAPP ? PULL_MSGAPP : PULL_MESSAGE, (headers, in, out) -> {
                out.write(ReceivedHeaders.ascii(
                        "HTTP/1.1 200 OK\r\nX-Etcd-Cluster-ID: c1\r\n" + field + "Transfer-Encoding: chunked\r\n\r\n"));
                // This message must not reach Raft. If it does, Reports.process() throws.
                new ScriptedResponse(in, out)
                        .send(ScriptedResponse.frames(lane, List.of(Transports.fromPeer(heartbeat(1)))));
                in.transferTo(OutputStream.nullOutputStream());
                disconnects.incrementAndGet();
            });
        }
        start(fastRedialConfig(), peer.url());

        await().until(() -> disconnects.get() == 2);
        awaitOneDialOfEachLane();
        assertThat(log.texts())
                .hasSize(1)
                .allSatisfy(line -> assertThat(line).contains("peer b2 at " + peer.url() + " " + logged));
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.1.0-alpha.0", "v3.8.0"})
    void shouldAcceptStreamWhenPeerVersionIsNewer(String version) throws IOException {
        peer.on(PULL_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii("HTTP/1.1 200 OK\r\nX-Etcd-Cluster-ID: c1\r\nX-Server-Version: " + version
                    + "\r\nTransfer-Encoding: chunked\r\n\r\n"));
            in.transferTo(OutputStream.nullOutputStream());
        });
        start(fastRedialConfig(), peer.url());

        await().until(() -> manager.activeSince(REMOTE).isPresent());
    }

    @Test
    void shouldDialNextUrlWhenConnectFails() {
        peer.writeStreams(LOCAL.toString());
        start(pullConfig(), NOWHERE, peer.url());

        peer.awaitResponse(Lane.MESSAGE);
        peer.awaitResponse(Lane.MSGAPP);
    }

    @Test
    void shouldDialNextUrlWhenStreamIsRejected() throws IOException {
        respondToStreams(refusal("404 Not Found", "error sender not found"));
        try (ScriptedPeer other = ScriptedPeer.listening().writeStreams(LOCAL.toString())) {
            start(pullConfig(), peer.url(), other.url());

            other.awaitResponse(Lane.MESSAGE);
            other.awaitResponse(Lane.MSGAPP);
            managers.close();
        }
    }

    @Test
    void shouldTimeOutDialWhenPeerIsUnresponsive() {
        AtomicInteger disconnects = new AtomicInteger();
        for (String request : List.of(PULL_MSGAPP, PULL_MESSAGE)) {
            peer.on(request, (headers, in, out) -> {
                in.transferTo(OutputStream.nullOutputStream());
                disconnects.incrementAndGet();
            });
        }
        start(pullConfig().dialTimeout(Duration.ofMillis(300)), peer.url());

        await().until(() -> disconnects.get() >= 4);
        // Accept any of the three timeouts. The dial timeout doubles each time it expires, and the first dial may fail
        // for a different reason.
        assertThat(log.texts())
                .anySatisfy(line -> assertThat(line)
                        .containsPattern("peer b2 at " + peer.url() + " did not respond within (300|600|1200) ms; "));
    }

    @Test
    void shouldUsePipelineWhenPeerHasNotDialed() {
        peer.writeStreams(LOCAL.toString());
        peer.respond(POST, "HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\n\r\n");
        start(pullConfig(), peer.url());
        peer.awaitResponse(Lane.MESSAGE);

        manager.send(heartbeat(1));

        await().until(() -> lane(manager, Lane.PIPELINE).delivered() == 1);
    }
}
