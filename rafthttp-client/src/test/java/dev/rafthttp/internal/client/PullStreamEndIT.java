package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.PULL_MSGAPP;
import static dev.rafthttp.internal.client.Transports.LOCAL;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.app;
import static dev.rafthttp.internal.client.Transports.fromPeer;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.pullConfig;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.rafthttp.Lane;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests stream termination and redialing in etcd's dialect. */
class PullStreamEndIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final int REDIALS = 100;

    private final RecordingCallback raft = new RecordingCallback();
    private final LogLines log = LogLines.named("dev.rafthttp.internal.health.PeerLog");
    private final LogLines outages = LogLines.named(DialFixture.OUTAGE_LOG);
    private final ScriptedPeer peer;
    private final PeerManagers managers = new PeerManagers();
    private PeerManager manager;

    PullStreamEndIT() throws IOException {
        peer = ScriptedPeer.listening().writeStreams(LOCAL.toString());
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
        log.close();
        outages.close();
    }

    private void start(TestConfig config) {
        manager = managers.started(config, raft, peer.url());
    }

    private static byte[] frames(Lane lane, Message... messages) {
        return ScriptedResponse.frames(lane, List.of(messages));
    }

    private static byte[] heartbeats(long... commits) {
        return ScriptedResponse.frames(
                Lane.MESSAGE,
                Arrays.stream(commits)
                        .mapToObj(each -> fromPeer(heartbeat(each)))
                        .toList());
    }

    private void blockOnCommit(long commit) {
        raft.backpressure().holdWhen(message -> message.getCommit() == commit);
    }

    private void awaitHeld() {
        await().until(() -> raft.backpressure().held() == 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MSGAPP", "MESSAGE"})
    void shouldRedialWhenReadTimesOut(Lane lane) {
        start(pullConfig().pullStreams(TIMEOUT, Duration.ofMillis(10)));
        ScriptedResponse silent = peer.awaitResponse(lane);

        peer.awaitResponse(lane);

        await().until(silent::isClosed);
        await().untilAsserted(() -> assertThat(outages.warnings())
                .isNotEmpty()
                .allMatch(line -> line.matches(".*peer b2.*(no data|silent) for.*")));
    }

    @Test
    void shouldCloseStreamWhenPeerStallsMidFrame() {
        byte[] frame = heartbeats(1);
        Queue<byte[]> initialPayloads =
                new ConcurrentLinkedQueue<>(List.of(Arrays.copyOf(frame, frame.length - 1), heartbeats(2)));
        // Send the first bytes with the headers, so that the stream cannot time out before any data arrives.
        peer.on(PULL_MESSAGE, (headers, in, out) -> {
            ScriptedResponse response = new ScriptedResponse(in, out);
            byte[] payload = initialPayloads.poll();
            if (payload == null) {
                response.accept();
            } else {
                response.acceptWith(payload);
            }
            response.awaitEnd();
        });

        start(pullConfig().pullStreams(TIMEOUT, Duration.ofMillis(10)));

        await().until(() -> raft.processed().equals(List.of(fromPeer(heartbeat(2)))));
    }

    @Test
    void shouldSuspendReadTimeoutDuringBackpressure() throws Exception {
        blockOnCommit(1);
        start(pullConfig().pullStreams(TIMEOUT, Duration.ofMillis(10)));
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        response.send(heartbeats(1, 2));
        awaitHeld();
        response.send(heartbeats(3));

        await().during(TIMEOUT.multipliedBy(3).dividedBy(2)).until(() -> !response.isClosed());
        raft.backpressure().release();

        await().until(() -> raft.processed()
                .equals(List.of(fromPeer(heartbeat(1)), fromPeer(heartbeat(2)), fromPeer(heartbeat(3)))));
    }

    @Test
    void shouldRedialOnNewConnectionWhenResponseEnds() throws IOException {
        start(pullConfig());
        ScriptedResponse ended = peer.awaitResponse(Lane.MESSAGE);
        peer.awaitResponse(Lane.MSGAPP);
        ended.send(heartbeats(1));

        ended.end();

        peer.awaitResponse(Lane.MESSAGE).send(heartbeats(2));
        await().until(() -> raft.processed().equals(List.of(fromPeer(heartbeat(1)), fromPeer(heartbeat(2)))));
        // The connection must not be reused, or the old stream's bytes would count toward the new stream's TLS key
        // usage limit.
        await("only the ended stream's connection is closed").until(() -> peer.open() == peer.accepted() - 1);
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldWarnAndRedialWhenResponseEndsMidFrame() throws IOException {
        start(pullConfig());
        ScriptedResponse ended = peer.awaitResponse(Lane.MESSAGE);
        ended.send(new byte[5]);

        ended.end();

        peer.awaitResponse(Lane.MESSAGE);
        assertThat(log.warnings())
                .singleElement()
                .satisfies(line ->
                        assertThat(line).contains("message stream", "peer b2", "offset 5", "in the middle of a frame"));
    }

    @Test
    void shouldRedialWhenConnectionIsReset() throws IOException {
        start(pullConfig());
        byte[] frame = heartbeats(1);
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        peer.awaitResponse(Lane.MSGAPP);
        response.send(Arrays.copyOf(frame, frame.length - 1));
        peer.cut();

        peer.awaitResponse(Lane.MESSAGE).send(heartbeats(2));
        peer.awaitResponse(Lane.MSGAPP);

        await().until(() -> raft.processed().equals(List.of(fromPeer(heartbeat(2)))));
        assertThat(log.warnings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"MSGAPP", "MESSAGE"})
    void shouldLogOffsetAndRedialWhenFrameIsCorrupt(Lane lane) throws IOException {
        start(pullConfig());
        ScriptedResponse response = peer.awaitResponse(lane);
        byte[] valid = frames(lane, fromPeer(lane == Lane.MSGAPP ? app(1) : heartbeat(1)));
        byte[] corrupt = lane == Lane.MSGAPP
                ? new byte[] {9}
                : ByteBuffer.allocate(10)
                        .putLong(2)
                        .put((byte) 0x0f)
                        .put((byte) 0xff)
                        .array();
        response.send(valid);
        response.send(corrupt);

        peer.awaitResponse(lane);

        await().until(response::isClosed);
        assertThat(raft.processed()).hasSize(1);
        assertThat(log.warnings())
                .singleElement()
                .satisfies(line -> assertThat(line)
                        .contains(
                                lane.label() + " stream", "peer b2", "offset " + (valid.length + corrupt.length - 1)));
    }

    @Test
    void shouldWarnAndRedialWhenFrameExceedsLimit() throws IOException {
        start(pullConfig().maxMessageBytes(1 << 10));
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        response.send(ByteBuffer.allocate(Long.BYTES).putLong(1 << 20).array());

        peer.awaitResponse(Lane.MESSAGE);

        await().until(response::isClosed);
        assertThat(log.warnings())
                .singleElement()
                .satisfies(line -> assertThat(line).contains("peer b2", "1024", "1048576"));
    }

    @Test
    void shouldRedialWhenChunkedEncodingIsMalformed() throws IOException {
        start(pullConfig());
        peer.awaitResponse(Lane.MESSAGE).sendRaw(ReceivedHeaders.ascii("no chunk\r\n"));

        peer.awaitResponse(Lane.MESSAGE).send(heartbeats(1));

        await().until(() -> raft.processed().size() == 1);
    }

    @Test
    void shouldResetDecoderOnRedial() throws IOException {
        start(pullConfig());
        ScriptedResponse first = peer.awaitResponse(Lane.MSGAPP);
        first.send(frames(Lane.MSGAPP, fromPeer(app(1)), fromPeer(app(2))));
        first.end();

        ScriptedResponse second = peer.awaitResponse(Lane.MSGAPP);
        second.send(frames(Lane.MSGAPP, fromPeer(app(3)), fromPeer(app(4))));

        await().until(() -> raft.processed()
                .equals(List.of(fromPeer(app(1)), fromPeer(app(2)), fromPeer(app(3)), fromPeer(app(4)))));
    }

    @Test
    void shouldRateLimitRedialsWhenStreamsEnd() {
        Duration pause = Duration.ofMillis(150);
        ConcurrentLinkedQueue<Long> dials = new ConcurrentLinkedQueue<>();
        peer.on(PULL_MESSAGE, (headers, in, out) -> {
            dials.add(System.nanoTime());
            out.write(ReceivedHeaders.ascii(ScriptedResponse.ACCEPTED + "0\r\n\r\n"));
        });
        peer.on(PULL_MSGAPP, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"));
        });
        start(pullConfig().pullStreams(Timeouts.LONG, pause));

        await().until(() -> dials.size() >= 6);
        assertPauses(dials, pause);
    }

    @Test
    void shouldRateLimitRedialsWhenRejected() {
        Duration pause = Duration.ofMillis(150);
        ConcurrentLinkedQueue<Long> dials = new ConcurrentLinkedQueue<>();
        peer.on(PULL_MESSAGE, (headers, in, out) -> {
            dials.add(System.nanoTime());
            out.write(ReceivedHeaders.ascii("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"));
        });
        start(pullConfig().pullStreams(Timeouts.LONG, pause));

        await().until(() -> dials.size() >= 6);
        assertPauses(dials, pause);
    }

    /**
     * Asserts that consecutive dials are separated by the given pause. Each dial is timestamped before its response is
     * sent, so a busy machine cannot make the measured intervals shorter.
     */
    private static void assertPauses(Iterable<Long> dials, Duration pause) {
        long before = Long.MIN_VALUE;
        for (long dial : dials) {
            if (before != Long.MIN_VALUE) {
                assertThat(Duration.ofNanos(dial - before)).isGreaterThanOrEqualTo(pause);
            }
            before = dial;
        }
    }

    @Test
    void shouldAbortDialWhenPeerIsRemoved() {
        AtomicInteger disconnects = new AtomicInteger();
        for (String request : List.of(PULL_MSGAPP, PULL_MESSAGE)) {
            peer.on(request, (headers, in, out) -> {
                in.transferTo(OutputStream.nullOutputStream());
                disconnects.incrementAndGet();
            });
        }
        start(pullConfig());
        await().until(() ->
                peer.requests(PULL_MSGAPP).size() + peer.requests(PULL_MESSAGE).size() == 2);

        manager.removePeer(REMOTE);

        await().until(() -> disconnects.get() == 2);
        await().during(Duration.ofMillis(300))
                .until(() -> peer.requests(PULL_MSGAPP).size()
                                + peer.requests(PULL_MESSAGE).size()
                        == 2);
    }

    @Test
    void shouldCloseStreamWhenPeerIsRemovedDuringBackpressure() throws Exception {
        blockOnCommit(1);
        start(pullConfig());
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        response.send(heartbeats(1, 2));
        awaitHeld();

        manager.removePeer(REMOTE);

        await().until(response::isClosed);
        raft.backpressure().release();
        await().until(() -> !raft.processed().isEmpty());
        assertThat(raft.processed()).containsExactly(fromPeer(heartbeat(1)));
    }

    @Test
    void shouldNotBlockCloseDuringBackpressure() throws Exception {
        raft.backpressure().holdWhen(message -> true);
        start(pullConfig().closeTimeout(Duration.ofMillis(500)));
        ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
        response.send(heartbeats(1));
        awaitHeld();

        assertThat(CompletableFuture.runAsync(managers::close)).succeedsWithin(Duration.ofMinutes(1));

        await().until(response::isClosed);
    }

    @Test
    @Tag("stress")
    void shouldNotLeakResourcesAcrossRedials() throws IOException {
        start(pullConfig().pullStreams(Timeouts.LONG, Duration.ofMillis(1)));
        peer.awaitResponse(Lane.MSGAPP);
        redial(20);
        await().until(() -> peer.open() == 2);
        long threads = threads();
        long files = openFiles();

        redial(REDIALS);

        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            assertThat(peer.open()).as("connections").isEqualTo(2);
            assertThat(threads()).as("threads").isLessThanOrEqualTo(threads);
            assertThat(openFiles()).as("files").isLessThanOrEqualTo(files);
        });
    }

    private void redial(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            ScriptedResponse response = peer.awaitResponse(Lane.MESSAGE);
            response.send(heartbeats(i));
            switch (i % 4) {
                case 0 -> response.end();
                case 1 -> response.send(new byte[] {-1, -1, -1, -1, -1, -1, -1, -1, -1});
                case 2 -> response.sendRaw(ReceivedHeaders.ascii("no chunk\r\n"));
                default -> {
                    peer.cut();
                    peer.awaitResponse(Lane.MSGAPP);
                }
            }
        }
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(each -> !each.getName().startsWith("awaitility"))
                .count();
    }

    private static long openFiles() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }
}
