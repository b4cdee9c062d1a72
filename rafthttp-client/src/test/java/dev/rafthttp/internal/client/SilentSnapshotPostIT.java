package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.protocol.Incarnation;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a posted MsgSnap whose connection is silent, as it is while the kernel's buffers drain over a slow link. The
 * snapshot timeout is an hour unless a test sets it, so no test can pass by waiting for it.
 */
class SilentSnapshotPostIT {
    private static final Duration READ_TIMEOUT = Duration.ofMillis(100);

    private final Reports reports = new Reports();
    private final Semaphore mayRespond = new Semaphore(0);
    private final ScriptedPeer peer = ScriptedPeer.accepting().on(POST, (headers, in, out) -> {
        headers.readBody(in);
        mayRespond.acquireUninterruptibly();
        out.write(ReceivedHeaders.ascii("HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\n\r\n"));
    });
    private final TestConfig config =
            Transports.config().readTimeout(READ_TIMEOUT).snapshotTimeout(Duration.ofHours(1));
    private final PeerManagers managers = new PeerManagers();
    private PeerManager transport;

    SilentSnapshotPostIT() throws IOException {}

    @AfterEach
    void close() {
        mayRespond.release();
        managers.close();
        peer.close();
    }

    @Test
    void shouldOutlastReadTimeoutWhilePeerIsActive() {
        post(config);
        awaitExtension();

        mayRespond.release();

        assertReport(SnapshotStatus.FINISH);
    }

    @Test
    void shouldFailAfterSnapshotTimeout() {
        post(config.snapshotTimeout(READ_TIMEOUT.multipliedBy(3)));

        assertReport(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldFailWhenPeerFallsSilent() {
        post(config.unreachableTimeout(Duration.ofSeconds(1)));

        peer.awaitStream(Lane.MSGAPP).beSilent();
        peer.awaitStream(Lane.MESSAGE).beSilent();

        assertReport(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldFailWhenPeerRestarts() {
        connect(config);
        announce(new Incarnation("first", 0));
        send();
        awaitExtension();

        announce(new Incarnation("second", 0));

        assertReport(SnapshotStatus.FAILURE);
        assertThat(transport.activeSince(REMOTE)).isPresent();
    }

    private void post(TestConfig settings) {
        connect(settings);
        send();
    }

    private void connect(TestConfig settings) {
        transport = managers.started(settings, reports, peer.url());
        await().until(() -> Transports.lane(transport, Lane.MSGAPP).attached()
                && Transports.lane(transport, Lane.MESSAGE).attached());
    }

    private void send() {
        transport.send(Transports.snapshot(1));
        await().until(mayRespond::hasQueuedThreads);
    }

    private void announce(Incarnation incarnation) {
        var identity = transport.registry().find(REMOTE).orElseThrow().identity();
        identity.incarnationAnnounced(incarnation);
        await().until(() -> incarnation.equals(identity.incarnation()));
    }

    private void awaitExtension() {
        await().during(READ_TIMEOUT.multipliedBy(10)).until(reports.snapshots()::isEmpty);
    }

    private void assertReport(SnapshotStatus status) {
        await().untilAsserted(() -> assertThat(reports.snapshots()).containsExactly(status));
    }
}
