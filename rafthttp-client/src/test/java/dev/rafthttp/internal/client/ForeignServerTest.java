package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static dev.rafthttp.internal.client.ScriptedPeer.PROBE;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MSGAPP;
import static dev.rafthttp.internal.client.ScriptedPeer.SNAPSHOT;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MSGAPP;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static dev.rafthttp.internal.client.Transports.pullConfig;
import static dev.rafthttp.internal.client.Transports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.error.FailureReason;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests peer URLs that point outside the cluster: to a web server, a proxy or a member of another cluster. */
class ForeignServerTest extends DialFixture {
    private static final List<String> STREAMS = List.of(STREAM_MSGAPP, STREAM_MESSAGE, PULL_MSGAPP, PULL_MESSAGE);

    ForeignServerTest() throws IOException {
        super(OUTAGE_LOG);
    }

    /** Returns a configuration that redials quickly, except after a permanent rejection. */
    private static TestConfig fastRedialConfig(Dialect dialect) {
        return pullConfig().peerDialect(dialect).redial(Duration.ofMillis(10), Duration.ofMillis(20), NEVER);
    }

    private static String response(int status, String cluster, String body) {
        return "HTTP/1.1 " + status + " Any\r\nX-Server-Version: 3.6.0\r\n"
                + (cluster.isEmpty() ? "" : "X-Etcd-Cluster-ID: " + cluster + "\r\n")
                + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    private void awaitDials(Dialect dialect, int count) {
        await().until(() -> peer.requests(dialect == Dialect.PUSH ? STREAM_MESSAGE : PULL_MESSAGE)
                        .size()
                >= count);
    }

    @ParameterizedTest
    @CsvSource({
        "PUSH, 410, '', removed member",
        "PUSH, 410, dead, removed member",
        "PUSH, 412, '', cluster ID mismatch",
        "PUSH, 412, dead, incompatible version",
        "ETCD, 410, '', removed member",
        "ETCD, 410, dead, removed member",
        "ETCD, 412, '', to field mismatch",
        "ETCD, 413, '', ''",
    })
    void shouldReportOnlyUnreachableWhenForeignServerRejectsStream(
            Dialect dialect, int status, String cluster, String body) {
        STREAMS.forEach(request -> peer.respond(request, response(status, cluster, body)));

        start(fastRedialConfig(dialect), peer.url());

        awaitDials(dialect, 3);
        assertOnlyUnreachable();
        assertThat(log.texts()).anySatisfy(line -> assertThat(line).contains("response is not from cluster c1"));
    }

    @ParameterizedTest
    @CsvSource({"PUSH, ''", "PUSH, X-Etcd-Cluster-ID: dead", "ETCD, ''", "ETCD, X-Etcd-Cluster-ID: dead"})
    void shouldNotUseStreamAcceptedByForeignServer(Dialect dialect, String header) {
        String accepted = "HTTP/1.1 200 OK\r\nX-Server-Version: 3.6.0\r\nTransfer-Encoding: chunked\r\n"
                + (header.isEmpty() ? "" : header + "\r\n") + "\r\n";
        AtomicInteger written = new AtomicInteger();
        peer.on(STREAM_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(ScriptedStream.CONTINUE + accepted));
            written.addAndGet(in.readAllBytes().length);
        });
        peer.on(PULL_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(accepted));
            new ScriptedResponse(in, out)
                    .send(ScriptedResponse.frames(Lane.MESSAGE, List.of(Transports.fromPeer(heartbeat(1)))));
            in.transferTo(OutputStream.nullOutputStream());
        });
        start(fastRedialConfig(dialect), peer.url());

        manager.send(heartbeat(1));

        awaitDials(dialect, 3);
        assertOnlyUnreachable();
        assertThat(written).hasValue(0);
        assertThat(Transports.peer(manager).received()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "204, '', ''",
        "204, dead, ''",
        "403, '', cannot process message from removed member",
        "403, dead, cannot process message from removed member",
        "412, '', cluster ID mismatch",
        "413, '', ''",
    })
    void shouldFailPostsAndSnapshotsToForeignServer(int status, String cluster, String body) {
        String response = response(status, cluster, body);
        peer.respond(POST, response);
        peer.on(SNAPSHOT, (headers, in, out) -> {
            ChunkedBody.read(in);
            out.write(ReceivedHeaders.ascii(response));
        });
        start(config(), peer.url());

        manager.send(snapshot(1));
        CompletionStage<Void> sent =
                manager.sendSnapshot(Envelope.of(snapshot(2)), SnapshotSource.of(ByteString.copyFrom(new byte[10])));

        assertThat(sent)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .havingCause()
                .matches(FailureReason.REJECTED::matches);
        await().until(() -> reports.snapshots().size() == 2);
        assertThat(reports.snapshots()).containsOnly(SnapshotStatus.FAILURE);
        assertThat(lane(manager, Lane.PIPELINE).delivered()).isZero();
        assertOnlyUnreachable();
    }

    private void assertOnlyUnreachable() {
        await().until(() -> reports.unreachable().contains(REMOTE));
        assertThat(reports.removals()).isEmpty();
        assertThat(manager.activeSince(REMOTE)).isEmpty();
    }

    /** The connection must not be reused, because the peer's host name is resolved only for new connections. */
    @ParameterizedTest
    @ValueSource(strings = {POST, SNAPSHOT, PROBE, STREAM_MESSAGE, PULL_MESSAGE})
    void shouldCloseConnectionWhenRequestIsRejected(String request) {
        // Accept the streams, so that only the rejected request uses the connection pool.
        peer.acceptStreams().writeStreams(Transports.LOCAL.toString());
        CompletableFuture<Integer> next = new CompletableFuture<>();
        peer.on(request, (headers, in, out) -> {
            if (request.equals(SNAPSHOT)) {
                ChunkedBody.read(in);
            }
            headers.readBody(in);
            out.write(ReceivedHeaders.ascii(response(412, "dead", "cluster ID mismatch")));
            try {
                next.complete(in.read());
            } finally {
                next.complete(-1);
            }
        });
        start(
                pullConfig()
                        .peerDialect(request.equals(PULL_MESSAGE) ? Dialect.ETCD : Dialect.PUSH)
                        .probeInterval(request.equals(PROBE) ? Duration.ofMillis(500) : NEVER),
                peer.url());

        // Keep sending requests. If the connection had been pooled, one of them would reuse it.
        await().until(() -> {
            if (request.equals(POST)) {
                manager.send(snapshot(1));
            } else if (request.equals(SNAPSHOT)) {
                manager.sendSnapshot(Envelope.of(snapshot(1)), SnapshotSource.of(ByteString.copyFrom(new byte[1])))
                        .exceptionally(failure -> null)
                        .toCompletableFuture()
                        .join();
            }
            return next.isDone();
        });

        assertThat(next).isCompletedWithValue(-1);
    }

    @ParameterizedTest
    @EnumSource
    void shouldRedialQuicklyWhenHostResolvesToOtherCluster(Dialect dialect) {
        STREAMS.forEach(request -> peer.respond(request, response(412, "dead", "cluster ID mismatch")));

        start(
                fastRedialConfig(dialect),
                URI.create("http://localhost:" + peer.url().getPort()));

        awaitDials(dialect, 3);
    }

    @ParameterizedTest
    @EnumSource
    void shouldAbandonErrorPageThatNeverEnds(Dialect dialect) {
        String page = "HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n" + "4\r\npage\r\n".repeat(2000);
        STREAMS.forEach(request -> peer.on(request, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(page));
            in.transferTo(OutputStream.nullOutputStream());
        }));

        start(fastRedialConfig(dialect).dialTimeout(NEVER), peer.url());

        awaitDials(dialect, 3);
        assertThat(log.texts()).anySatisfy(line -> assertThat(line).contains("responded with 404 \"pagepage"));
    }
}
