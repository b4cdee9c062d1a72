package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.SNAPSHOT;
import static dev.rafthttp.internal.client.Transports.NOWHERE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static dev.rafthttp.internal.client.Transports.pullConfig;
import static dev.rafthttp.internal.client.Transports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.ExpectedErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests sending snapshots to a peer that does not support uploads. Covers compatibility with etcd's wire format and the
 * reporting of failures.
 */
class SnapshotSenderIT {
    private static final String NO_CONTENT = "HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\n\r\n";

    /** A size that no test transfers completely. */
    private static final long HUGE = 1L << 40;

    private final Reports reports = new Reports();
    private final Queue<ChunkedBody> bodies = new ConcurrentLinkedQueue<>();
    private final CountDownLatch released = new CountDownLatch(1);
    private final ScriptedPeer peer;
    private final PeerManagers managers = new PeerManagers();
    private PeerManager manager;

    SnapshotSenderIT() throws IOException {
        peer = ScriptedPeer.listening();
    }

    @AfterEach
    void close() {
        released.countDown();
        managers.close();
        peer.close();
    }

    private void start(TestConfig config) {
        manager = managers.started(config, reports, peer.url());
    }

    /** Makes the peer read the whole body and then send the given response. */
    private void respond(String response) {
        peer.on(SNAPSHOT, (headers, in, out) -> {
            bodies.add(ChunkedBody.read(in));
            out.write(ReceivedHeaders.ascii(response));
        });
    }

    /** Makes the peer respond after reading {@code bytes} bytes, and then stall until the test ends. */
    private void respondEarly(int bytes, String response) {
        peer.on(SNAPSHOT, (headers, in, out) -> {
            in.readNBytes(bytes);
            out.write(ReceivedHeaders.ascii(response));
            awaitRelease();
        });
    }

    /** Blocks until the test ends, then closes the connection. */
    private void awaitRelease() throws IOException {
        try {
            released.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new SocketException("test finished");
    }

    private static void awaitSuccess(CompletionStage<Void> outcome) throws Exception {
        outcome.toCompletableFuture().get(1, TimeUnit.MINUTES);
    }

    private static RaftTransportException failureOf(CompletionStage<Void> outcome) throws Exception {
        try {
            outcome.toCompletableFuture().get(1, TimeUnit.MINUTES);
            throw new AssertionError("expected the snapshot to fail");
        } catch (ExecutionException e) {
            return (RaftTransportException) e.getCause();
        }
    }

    private CompletionStage<Void> send(Message message, InputStream data, long size) {
        return manager.sendSnapshot(Envelope.of(message), TestSnapshots.readOnce(data, size));
    }

    private void expectReported(SnapshotStatus... statuses) {
        await().until(() -> reports.snapshots().size() >= statuses.length);
        managers.close();
        assertThat(reports.snapshots()).containsExactly(statuses);
    }

    @Test
    void shouldCountEveryOutcomeInPipelineStats() throws Exception {
        respond(NO_CONTENT);
        start(config());
        awaitSuccess(send(snapshot(1), new ByteArrayInputStream(new byte[10]), 10));
        assertThat(lane(manager, Lane.PIPELINE).sent()).isEqualTo(1);
        assertThat(lane(manager, Lane.PIPELINE).delivered()).isEqualTo(1);

        respond("HTTP/1.1 500 Internal Server Error\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: 0\r\n\r\n");
        failureOf(send(snapshot(2), new ByteArrayInputStream(new byte[10]), 10));
        assertThat(lane(manager, Lane.PIPELINE).sent()).isEqualTo(2);
        assertThat(lane(manager, Lane.PIPELINE).dropped()).isEqualTo(Map.of(DropReason.REJECTED, 1L));

        peer.on(SNAPSHOT, (headers, in, out) -> {
            throw new SocketException("crash");
        });
        failureOf(send(snapshot(3), new ByteArrayInputStream(new byte[10]), 10));
        assertThat(lane(manager, Lane.PIPELINE).sent()).isEqualTo(3);
        assertThat(lane(manager, Lane.PIPELINE).inDoubt()).isEqualTo(1);
    }

    @Test
    @ExpectedErrors("OutOfMemoryError: simulated")
    void shouldReportFailureWhenSendThrowsOutOfMemoryError() throws Exception {
        RelayHooks hooks = new RelayHooks() {
            @Override
            public boolean isAutoDial() {
                return false;
            }

            @Override
            public Optional<ServerVersion> announcedVersion() {
                throw new OutOfMemoryError("simulated");
            }
        };
        TestSnapshotData snapshotData = TestSnapshotData.of(10);
        try (TransportRuntime runtime = new TransportRuntime(config().build(), reports, List.of(), hooks)) {
            manager = managers.create(runtime);
            manager.addPeer(REMOTE, List.of(peer.url()));
            manager.start();

            assertThat(failureOf(send(snapshot(1), snapshotData, 10)))
                    .hasMessageEndingWith("to peer b2: OutOfMemoryError: simulated");

            expectReported(SnapshotStatus.FAILURE);
        }
        assertThat(snapshotData.isClosed()).isTrue();
    }

    @Test
    void shouldNotWaitForSourceWhenSnapshotIsRejected() throws Exception {
        respondEarly(1, "HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\n\r\n");
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.blocking(200_000);
        CompletionStage<Void> outcome = send(snapshot(1), snapshotData, HUGE);

        assertThat(failureOf(outcome)).hasMessageContaining("500");
        assertThat(snapshotData.isClosed()).isTrue();
    }

    @Test
    void shouldCountSnapshotAsDroppedWhenConnectFails() throws Exception {
        manager = managers.started(config(), reports, NOWHERE);

        failureOf(send(snapshot(1), new ByteArrayInputStream(new byte[10]), 10));

        assertThat(lane(manager, Lane.PIPELINE).dropped()).isEqualTo(Map.of(DropReason.UNREACHABLE, 1L));
        assertThat(lane(manager, Lane.PIPELINE).sent()).isZero();
        assertThat(lane(manager, Lane.PIPELINE).inDoubt()).isZero();
    }

    @Test
    void shouldMatchEtcdWireFormat() throws Exception {
        byte[] golden;
        try (InputStream in = getClass().getResourceAsStream("/golden/raft-snapshot.bin")) {
            golden = Objects.requireNonNull(in).readAllBytes();
        }
        int end = Long.BYTES + (int) ByteBuffer.wrap(golden).getLong();
        Message message = Message.parseFrom(Arrays.copyOfRange(golden, Long.BYTES, end)).toBuilder()
                .build();
        respond(NO_CONTENT);
        manager = managers.create(config(), reports);
        manager.addPeer(new MemberId(message.getTo()), List.of(peer.url()));
        manager.start();

        awaitSuccess(send(message, new ByteArrayInputStream(golden, end, golden.length - end), golden.length - end));

        assertThat(bodies).singleElement().satisfies(body -> {
            assertThat(body.bytes()).isEqualTo(golden);
            assertThat(body.isWhole()).isTrue();
        });
        assertThat(peer.requests(SNAPSHOT))
                .singleElement()
                .satisfies(headers -> assertThat(headers.knownFields())
                        .containsExactlyInAnyOrder(
                                "Host: 127.0.0.1:" + peer.url().getPort(),
                                "Content-Type: application/octet-stream",
                                "Transfer-Encoding: chunked",
                                "X-Server-From: a1",
                                "X-Server-Version: 3.6.0",
                                "X-Min-Cluster-Version: 3.0.0",
                                "X-Etcd-Cluster-ID: c1",
                                "X-Rafthttp-Incarnation: (a UUID)",
                                "X-Rafthttp-Sequence: (a number)",
                                "X-PeerURLs: http://10.0.0.1:2380,http://10.0.0.2:2380"));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 65_536, 3_000_001})
    void shouldReportSuccessAndCloseSourceWhenAccepted(long size) throws Exception {
        respond(NO_CONTENT);
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.of(size);

        awaitSuccess(send(snapshot(1), snapshotData, size));
        assertThat(snapshotData.isClosed()).isTrue();

        assertThat(bodies)
                .hasSize(1)
                .allSatisfy(body -> assertThat(body.bytes())
                        .hasSize(Long.BYTES + snapshot(1).getSerializedSize() + (int) size));
        assertThat(manager.activeSince(REMOTE)).isPresent();
        expectReported(SnapshotStatus.FINISH);
    }

    /** The chunks must be small, because etcd aborts a request if no body data arrives for 5 seconds. */
    @Test
    void shouldSendSmallChunksToEtcdAtMinimumRate() throws Exception {
        int rate = SnapshotRateLimiter.MIN_RATE;
        respond(NO_CONTENT);
        start(pullConfig().snapshotRate(rate));
        long start = System.nanoTime();

        awaitSuccess(send(snapshot(1), TestSnapshotData.of(rate / 2), rate / 2));

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(300));
        assertThat(bodies)
                .singleElement()
                .satisfies(body -> assertThat(body.largestChunk()).isLessThan(rate / 10));
        assertThat(peer.requests("POST /raft/snapshot/uploads")).isEmpty();
    }

    static Stream<Arguments> rejections() {
        return Stream.of(
                Arguments.of(
                        "403 Forbidden", "cannot process message from removed member", RemovedMemberException.class),
                Arguments.of("403 Forbidden", "RBAC: access denied", FailureReason.REJECTED),
                Arguments.of("410 Gone", "removed member", FailureReason.REJECTED),
                Arguments.of("412 Precondition Failed", "cluster ID mismatch", FailureReason.WRONG_MEMBER),
                Arguments.of("412 Precondition Failed", "incompatible version", FailureReason.INCOMPATIBLE),
                Arguments.of("413 Payload Too Large", "too large", FrameTooLargeException.class),
                Arguments.of("500 Internal Server Error", "failed to save KV snapshot", FailureReason.REJECTED),
                Arguments.of("200 OK", "well done", FailureReason.REJECTED),
                Arguments.of("307 Temporary Redirect", "elsewhere", FailureReason.REJECTED));
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void shouldFailImmediatelyWhenRejectedBeforeBodyCompletes(String status, String body, Object reasonOrType)
            throws Exception {
        String response = "HTTP/1.1 " + status + "\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: " + body.length()
                + "\r\n\r\n" + body;
        start(config());
        for (int read : List.of(0, 1 << 20)) {
            respondEarly(read, response);
            TestSnapshotData snapshotData = TestSnapshotData.endless();

            assertThat(Transports.reasonOrType(failureOf(send(snapshot(1), snapshotData, HUGE))))
                    .isEqualTo(reasonOrType);

            assertThat(snapshotData.isClosed()).isTrue();
        }
        await().until(() -> reports.removals().size() == (reasonOrType.equals(RemovedMemberException.class) ? 1 : 0));
        await().untilAsserted(() -> assertThat(reports.unreachable()).contains(REMOTE));
        expectReported(SnapshotStatus.FAILURE, SnapshotStatus.FAILURE);
    }

    @Test
    void shouldFailWhenRejectedAfterBodyCompletes() throws Exception {
        respond("HTTP/1.1 500 Internal Server Error\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: 4\r\n\r\nfull");
        start(config());

        assertThat(failureOf(send(snapshot(1), TestSnapshotData.of(7), 7)))
                .hasMessage("peer b2 at " + peer.url() + " responded with 500 \"full\"");

        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldFailWhenSuccessArrivesBeforeBodyCompletes() throws Exception {
        respondEarly(1000, NO_CONTENT);
        start(pullConfig().snapshotTimeout(Duration.ofMillis(500)));
        TestSnapshotData snapshotData = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1), snapshotData, HUGE))).matches(FailureReason.UNREACHABLE::matches);

        assertThat(snapshotData.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 1 << 20})
    void shouldFailWhenConnectionIsLost(int read) throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> {
            in.readNBytes(read);
            throw new SocketException("crash");
        });
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1), snapshotData, HUGE)))
                .matches(FailureReason.UNREACHABLE::matches)
                .hasMessageStartingWith("failed to send snapshot to peer b2 at " + peer.url() + ": ");

        assertThat(snapshotData.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldFailWhenConnectionIsRefused() throws Exception {
        manager = managers.started(config(), reports, NOWHERE);
        TestSnapshotData snapshotData = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1), snapshotData, HUGE))).matches(FailureReason.UNREACHABLE::matches);

        assertThat(snapshotData.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE);
    }

    static Stream<Arguments> badSnapshotData() {
        return Stream.of(
                Arguments.of(
                        TestSnapshotData.of(100_000),
                        100_001,
                        "snapshot data is truncated: expected 100001 bytes, read 100000"),
                Arguments.of(
                        TestSnapshotData.of(100_000), 65_536, "snapshot data exceeds its declared size of 65536 bytes"),
                Arguments.of(TestSnapshotData.of(1), 0, "snapshot data exceeds its declared size of 0 bytes"),
                Arguments.of(TestSnapshotData.failing(100_000, new IOException("disk error")), 100_000, "disk error"),
                Arguments.of(
                        TestSnapshotData.failing(0, new IllegalStateException("bug")),
                        HUGE,
                        "cannot read snapshot data: IllegalStateException: bug"));
    }

    @ParameterizedTest
    @MethodSource("badSnapshotData")
    void shouldAbortBodyWhenSourceFailsOrHasWrongSize(TestSnapshotData snapshotData, long size, String reason)
            throws Exception {
        respond(NO_CONTENT);
        start(config());

        assertThat(failureOf(send(snapshot(1), snapshotData, size)))
                .matches(FailureReason.CANNOT_SEND::matches)
                .hasMessage("failed to send snapshot to peer b2: " + reason);

        assertThat(snapshotData.isClosed()).isTrue();
        // The failure may occur before the connection is established.
        await().until(() -> peer.requests(SNAPSHOT).size() == bodies.size());
        assertThat(bodies).noneMatch(ChunkedBody::isWhole);
        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldTimeOutWithBoundedBufferingWhenPeerStopsReading() throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> awaitRelease());
        start(pullConfig().snapshotTimeout(Duration.ofMillis(500)));
        TestSnapshotData snapshotData = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1), snapshotData, HUGE)))
                .matches(FailureReason.UNREACHABLE::matches)
                .hasMessageContaining("TimeoutException");

        assertThat(snapshotData.isClosed()).isTrue();
        // The sender must not read more data than the two socket buffers and one write buffer can hold.
        assertThat(snapshotData.position()).isLessThan(64 << 20);
        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldTimeOutWhenPeerNeverResponds() throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> {
            bodies.add(ChunkedBody.read(in));
            awaitRelease();
        });
        start(pullConfig().snapshotTimeout(Duration.ofMillis(500)));

        assertThat(failureOf(send(snapshot(1), TestSnapshotData.of(7), 7))).hasMessageContaining("TimeoutException");

        await().until(() -> !bodies.isEmpty());
        assertThat(bodies).allMatch(ChunkedBody::isWhole).hasSize(1);
        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldAbortWhenPeerIsRemoved() throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> awaitRelease());
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.endless();
        CompletionStage<Void> outcome = send(snapshot(1), snapshotData, HUGE);
        await().until(() -> snapshotData.position() > 0);

        manager.removePeer(REMOTE);

        assertThat(failureOf(outcome)).hasMessage("peer b2 was removed, or the transport was closed");
        assertThat(snapshotData.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldAbortWhenTransportIsClosed() throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> awaitRelease());
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.endless();
        CompletionStage<Void> outcome = send(snapshot(1), snapshotData, HUGE);
        await().until(() -> snapshotData.position() > 0);

        managers.close();

        assertThat(failureOf(outcome)).hasMessage("peer b2 was removed, or the transport was closed");
        assertThat(snapshotData.isClosed()).isTrue();
        assertThat(reports.snapshots()).containsExactly(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldCloseBlockedSourceWhenPeerIsRemoved() throws Exception {
        respond(NO_CONTENT);
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.blocking(100_000);
        CompletionStage<Void> outcome = send(snapshot(1), snapshotData, HUGE);
        await().until(snapshotData::isBlocked);

        manager.removePeer(REMOTE);

        assertThat(failureOf(outcome)).hasMessage("peer b2 was removed, or the transport was closed");
        assertThat(snapshotData.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE);
    }

    /** Races the peer's removal against the completion of the snapshot. */
    @ParameterizedTest
    @EnumSource
    @Tag("stress")
    void shouldReportEachSnapshotOnceWhenRacingPeerRemoval(Dialect dialect) throws Exception {
        respond(NO_CONTENT);
        start(pullConfig().peerDialect(dialect));
        int snapshots = 200;
        for (int i = 0; i < snapshots; i++) {
            TestSnapshotData snapshotData = TestSnapshotData.of(i * 500L);
            CompletionStage<Void> outcome = send(snapshot(1), snapshotData, i * 500L);
            int turns = i % 40 * 50;
            for (int turn = 0; turn < turns; turn++) {
                Thread.onSpinWait();
            }
            manager.removePeer(REMOTE);
            manager.addPeer(REMOTE, List.of(peer.url()));
            outcome.handle((done, failure) -> null).toCompletableFuture().get(1, TimeUnit.MINUTES);
            assertThat(snapshotData.isClosed()).isTrue();
        }
        managers.close();
        assertThat(reports.snapshots()).hasSize(snapshots);
    }

    @Test
    void shouldSendMessagesWhileSnapshotIsStalled() {
        peer.acceptStreams().on(SNAPSHOT, (headers, in, out) -> awaitRelease());
        start(config());
        await().until(() -> lane(manager, Lane.MESSAGE).attached());
        for (int i = 0; i < 8; i++) {
            send(snapshot(i), TestSnapshotData.endless(), HUGE);
        }
        await().until(() -> peer.requests(SNAPSHOT).size() == 1);

        manager.send(heartbeat(7));

        await().until(() -> lane(manager, Lane.MESSAGE).sent() == 1);
    }

    @Test
    void shouldFailWhenConcurrentSnapshotLimitIsReached() throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> awaitRelease());
        start(config());
        for (int i = 0; i < 8; i++) {
            send(snapshot(1), TestSnapshotData.endless(), HUGE);
        }
        TestSnapshotData ninth = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1), ninth, HUGE)))
                .hasMessage("cannot send snapshot to peer b2: limit of 8 concurrent snapshots reached");

        assertThat(ninth.isClosed()).isTrue();
        await().until(() -> reports.snapshots().equals(List.of(SnapshotStatus.FAILURE)));
    }

    @Test
    void shouldNotBlockPeerRemovalWhenSourceCloseHangs() throws Exception {
        peer.on(SNAPSHOT, (headers, in, out) -> awaitRelease());
        start(pullConfig().concurrentSnapshots(1));
        send(snapshot(1), TestSnapshotData.endless(), HUGE);
        InputStream slowToClose = new ByteArrayInputStream(new byte[1]) {
            @Override
            public void close() throws IOException {
                awaitRelease();
            }
        };
        CompletionStage<Void> queued = send(snapshot(2), slowToClose, 1);

        manager.removePeer(REMOTE);

        await().until(() -> reports.snapshots().size() == 2);
        released.countDown();
        assertThat(failureOf(queued)).hasMessage("peer b2 was removed, or the transport was closed");
    }

    @Test
    void shouldFailWhenPeerIsUnknown() throws Exception {
        start(config());
        TestSnapshotData snapshotData = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1).toBuilder().setTo(0xee).build(), snapshotData, HUGE)))
                .hasMessage("member ee is not a peer");

        assertThat(snapshotData.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldFailWhenTransportIsNotRunning() throws Exception {
        manager = managers.create(config(), reports);
        manager.addPeer(REMOTE, List.of(peer.url()));
        TestSnapshotData early = TestSnapshotData.endless();
        TestSnapshotData late = TestSnapshotData.endless();

        assertThat(failureOf(send(snapshot(1), early, HUGE)))
                .hasMessage("cannot send snapshot to peer b2: transport is not running");
        await().until(() -> reports.snapshots().size() == 1);
        managers.close();
        assertThat(failureOf(send(snapshot(1), late, HUGE)))
                .hasMessageEndingWith("peer b2: it has been removed or closed");

        assertThat(early.isClosed()).isTrue();
        assertThat(late.isClosed()).isTrue();
        expectReported(SnapshotStatus.FAILURE, SnapshotStatus.FAILURE);
    }

    @Test
    void shouldThrowWithoutClosingSourceWhenArgumentIsInvalid() {
        manager = managers.create(config(), reports);
        TestSnapshotData snapshotData = TestSnapshotData.endless();

        assertThatThrownBy(() -> send(heartbeat(1), snapshotData, HUGE))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("message type must be MsgSnap, but is MsgHeartbeat");
        assertThat(snapshotData.isClosed()).isFalse();
        assertThat(reports.snapshots()).isEmpty();
    }
}
