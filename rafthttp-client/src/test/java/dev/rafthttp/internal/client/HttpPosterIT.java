package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static dev.rafthttp.internal.client.Transports.NOWHERE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.app;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static dev.rafthttp.internal.client.Transports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.net.SocketException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code POST /raft} against a peer without streams, mostly in etcd's dialect. */
class HttpPosterIT {
    private static final String NO_CONTENT = "HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\n\r\n";

    private final Reports reports = new Reports();
    private final ScriptedPeer peer;
    private final PeerManagers managers = new PeerManagers();
    private PeerManager manager;

    HttpPosterIT() throws IOException {
        peer = ScriptedPeer.listening();
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
    }

    private void start(TestConfig config, URI... urls) {
        manager = managers.create(config, reports);
        manager.addPeer(REMOTE, List.of(urls), Dialect.ETCD);
        manager.start();
    }

    @Test
    void shouldPostMsgSnapWithDigestInPushDialect() {
        List<Message> bodies = new CopyOnWriteArrayList<>();
        peer.on(POST, (headers, in, out) -> {
            bodies.add(Message.parseFrom(headers.readBody(in)));
            out.write(ReceivedHeaders.ascii(NO_CONTENT));
        });
        manager = managers.started(config(), reports, peer.url());

        manager.send(snapshot(7));

        await().until(() -> lane(manager, Lane.PIPELINE).delivered() == 1);
        assertThat(bodies).containsExactly(snapshot(7));
        assertThat(lane(manager, Lane.PIPELINE).sent()).isEqualTo(1);
        assertThat(lane(manager, Lane.PIPELINE).inDoubt()).isZero();
        assertThat(lane(manager, Lane.PIPELINE).dropped()).isEmpty();
        await().untilAsserted(() -> assertThat(manager.activeSince(REMOTE)).isPresent());
        assertThat(peer.requests(POST))
                .singleElement()
                .satisfies(headers -> assertThat(headers.knownFields())
                        .containsExactlyInAnyOrder(
                                "Host: 127.0.0.1:" + peer.url().getPort(),
                                "Content-Type: application/protobuf",
                                "Content-Digest: crc32c=:j1gl4Q==:",
                                "Content-Length: " + snapshot(7).getSerializedSize(),
                                "X-Server-From: a1",
                                "X-Server-Version: 3.6.0",
                                "X-Min-Cluster-Version: 3.0.0",
                                "X-Etcd-Cluster-ID: c1",
                                "X-Rafthttp-Incarnation: (a UUID)",
                                "X-Rafthttp-Sequence: (a number)",
                                "X-PeerURLs: http://10.0.0.1:2380,http://10.0.0.2:2380"));
    }

    @Test
    void shouldBoundConcurrentAndQueuedPostsWhenPeerIsSlow() {
        Semaphore mayRespond = new Semaphore(0);
        AtomicInteger inFlight = new AtomicInteger();
        AtomicInteger maxInFlight = new AtomicInteger();
        peer.on(POST, (headers, in, out) -> {
            maxInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
            headers.readBody(in);
            mayRespond.acquireUninterruptibly();
            inFlight.decrementAndGet();
            out.write(ReceivedHeaders.ascii(NO_CONTENT));
        });
        start(config(), peer.url());

        // Another thread may be running the mailbox, so the first posts need not leave the queue during send.
        IntStream.range(0, 4).mapToObj(Transports::heartbeat).forEach(manager::send);
        await().until(() -> inFlight.get() == 4);
        manager.sendAll(IntStream.range(4, 4 + 64 + 10)
                .mapToObj(Transports::heartbeat)
                .map(Envelope::of)
                .toList());

        assertThat(lane(manager, Lane.PIPELINE).queuedMessages()).isEqualTo(64);
        assertThat(lane(manager, Lane.PIPELINE).dropped()).isEqualTo(Map.of(DropReason.QUEUE_FULL, 10L));
        mayRespond.release(4 + 64);
        await().until(() -> lane(manager, Lane.PIPELINE).delivered() == 4 + 64);
        assertThat(maxInFlight).hasValue(4);
        await().untilAsserted(() -> assertThat(reports.unreachable()).contains(REMOTE));
    }

    @Test
    void shouldCountMessageAsDroppedWhenPeerRejectsPost() {
        peer.respond(
                POST, "HTTP/1.1 500 Internal Server Error\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: 5\r\n\r\nsorry");
        start(config(), peer.url());

        manager.send(heartbeat(1));

        await().until(() -> lane(manager, Lane.PIPELINE).dropped().equals(Map.of(DropReason.REJECTED, 1L)));
        assertThat(lane(manager, Lane.PIPELINE).delivered()).isZero();
        assertThat(lane(manager, Lane.PIPELINE).inDoubt()).isZero();
        assertThat(manager.activeSince(REMOTE)).isEmpty();
    }

    @Test
    void shouldCountMessageAsInDoubtWhenResponseIsLost() {
        peer.on(POST, (headers, in, out) -> {
            headers.readBody(in);
            throw new SocketException("crash");
        });
        start(config(), peer.url());

        manager.send(heartbeat(1));

        await().until(() -> lane(manager, Lane.PIPELINE).inDoubt() == 1);
        assertThat(lane(manager, Lane.PIPELINE).dropped()).isEmpty();
    }

    @Test
    void shouldCountMessageAsDroppedWhenConnectFails() {
        manager = managers.started(config(), reports, NOWHERE);

        manager.send(snapshot(1));

        await().until(() -> lane(manager, Lane.PIPELINE).dropped().equals(Map.of(DropReason.UNREACHABLE, 1L)));
        assertThat(lane(manager, Lane.PIPELINE).sent()).isZero();
        assertThat(lane(manager, Lane.PIPELINE).inDoubt()).isZero();
        await().untilAsserted(() -> assertThat(reports.unreachable()).contains(REMOTE));
        assertOnly(SnapshotStatus.FAILURE);
    }

    /**
     * The peer keeps the connection open, because closing it could discard the response in transit. The test therefore
     * waits for the 5 s idle timeout.
     */
    @Test
    void shouldCountMessageAsDroppedWhenPostIsRejectedEarly() {
        Semaphore mayEnd = new Semaphore(0);
        peer.on(POST, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(
                    "HTTP/1.1 413 Payload Too Large\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: 0\r\n\r\n"));
            mayEnd.acquireUninterruptibly();
            throw new SocketException("test finished");
        });
        start(config().readTimeout(Duration.ofSeconds(5)), peer.url());

        // Send a message that is larger than the socket send and receive buffers combined.
        manager.send(app(1, 48 << 20));

        await().atMost(Duration.ofSeconds(30))
                .until(() -> lane(manager, Lane.PIPELINE).dropped().equals(Map.of(DropReason.TOO_LARGE, 1L)));
        mayEnd.release();
        assertThat(lane(manager, Lane.PIPELINE).inDoubt()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.1 404 Not Found\r\nContent-Type: text/plain; charset=no-such-charset\r\nContent-Length:"
                        + " 2\r\n\r\nno",
                "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok",
                "HTTP/1.1 307 Temporary Redirect\r\nLocation: http://127.0.0.1:9/raft\r\nContent-Length: 0\r\n\r\n",
                "HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n",
            })
    void shouldKeepPostingAfterUnexpectedResponses(String response) {
        peer.respond(POST, response);
        start(config(), peer.url());

        for (int sent = 1; sent <= 5; sent++) {
            manager.send(heartbeat(sent));
            long inDoubt = sent;
            await().until(() -> lane(manager, Lane.PIPELINE).inDoubt() == inDoubt);
        }
    }

    private void assertOnly(SnapshotStatus status) {
        await().until(() -> !reports.snapshots().isEmpty());
        // Close the transport first, so that no further snapshot status can be reported after the assertion.
        managers.close();
        assertThat(reports.snapshots()).containsExactly(status);
    }
}
