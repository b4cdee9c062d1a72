package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MSGAPP;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.app;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the lifecycle of an accepted push stream. */
class PushStreamTest {
    private final Reports reports = new Reports();
    private final ScriptedPeer peer;
    private final PeerManagers managers = new PeerManagers();
    private PeerManager manager;

    PushStreamTest() throws IOException {
        peer = ScriptedPeer.accepting();
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
    }

    private void start(TestConfig config) {
        manager = managers.started(config, reports, peer.url());
    }

    @Test
    void shouldSendIdentityHeadersWhenDialing() {
        start(config());
        peer.awaitStream(Lane.MSGAPP);
        peer.awaitStream(Lane.MESSAGE);

        for (String request : List.of(STREAM_MSGAPP, STREAM_MESSAGE)) {
            assertThat(peer.requests(request))
                    .singleElement()
                    .satisfies(headers -> assertThat(headers.knownFields())
                            .containsExactlyInAnyOrder(
                                    "Host: 127.0.0.1:" + peer.url().getPort(),
                                    "Transfer-Encoding: chunked",
                                    "Content-Type: application/octet-stream",
                                    "Expect: 100-continue",
                                    "X-Rafthttp-Extensions: full-acks, quiet, groups, crc32c",
                                    "X-Server-From: a1",
                                    "X-Server-Version: 3.6.0",
                                    "X-Min-Cluster-Version: 3.0.0",
                                    "X-Etcd-Cluster-ID: c1",
                                    "X-Rafthttp-Incarnation: (a UUID)",
                                    "X-Rafthttp-Sequence: (a number)",
                                    "X-PeerURLs: http://10.0.0.1:2380,http://10.0.0.2:2380",
                                    "X-Raft-To: b2"));
        }
    }

    @Test
    void shouldAnnounceNoUrlsWhenNoneAreConfigured() {
        start(config().peerUrls(List.of()));
        peer.awaitStream(Lane.MESSAGE);

        assertThat(peer.requests(STREAM_MESSAGE).get(0).all("X-PeerURLs")).isEmpty();
    }

    @Test
    void shouldNotWriteOrAttachUntilPeerAccepts() throws Exception {
        CountDownLatch dialed = new CountDownLatch(1);
        CountDownLatch continueSent = new CountDownLatch(1);
        CountDownLatch mayContinue = new CountDownLatch(1);
        CountDownLatch mayAccept = new CountDownLatch(1);
        AtomicInteger early = new AtomicInteger(-2);
        peer.on(STREAM_MESSAGE, (headers, in, out) -> {
            dialed.countDown();
            awaitLatch(mayContinue);
            early.set(in.available());
            out.write(ReceivedHeaders.ascii(ScriptedStream.CONTINUE));
            continueSent.countDown();
            awaitLatch(mayAccept);
            early.addAndGet(in.available());
            out.write(ReceivedHeaders.ascii(ScriptedStream.ACCEPTED));
            in.transferTo(OutputStream.nullOutputStream());
        });
        start(config());
        manager.send(heartbeat(1));

        awaitLatch(dialed);
        assertThat(lane(manager, Lane.MESSAGE).attached()).isFalse();
        assertThat(lane(manager, Lane.MESSAGE).queuedMessages()).isEqualTo(1);
        mayContinue.countDown();
        awaitLatch(continueSent);
        assertThat(lane(manager, Lane.MESSAGE).attached()).isFalse();
        mayAccept.countDown();

        await().until(() -> lane(manager, Lane.MESSAGE).sent() == 1);
        assertThat(early).hasValue(0);
    }

    @Test
    void shouldSendMessagesInOrderWhenStreamsAreAttached() {
        start(config());
        ScriptedStream apps = peer.awaitStream(Lane.MSGAPP);
        ScriptedStream messages = peer.awaitStream(Lane.MESSAGE);
        awaitAttached();
        List<Message> sentApps =
                LongStream.range(0, 500).mapToObj(Transports::app).toList();
        List<Message> sentHeartbeats =
                LongStream.range(0, 500).mapToObj(Transports::heartbeat).toList();

        manager.sendAll(sentApps.stream().map(Envelope::of).toList());
        manager.sendAll(sentHeartbeats.stream().map(Envelope::of).toList());

        await().untilAsserted(() -> assertThat(apps.messages()).isEqualTo(sentApps));
        await().untilAsserted(() -> assertThat(messages.messages()).isEqualTo(sentHeartbeats));
    }

    @Test
    void shouldSendMessageLargerThanBuffers() {
        start(config());
        ScriptedStream apps = peer.awaitStream(Lane.MSGAPP);
        awaitAttached();
        Message large = app(7, 20 << 20);

        manager.send(large);

        await().until(() -> apps.messages().size() == 1);
        assertThat(apps.messages().get(0).equals(large)).isTrue();
    }

    @Test
    void shouldTrackDeliveriesAndRoundTripsWithFullAcks() {
        peer.acceptStream(Lane.MESSAGE, true);
        start(config());
        peer.awaitStream(Lane.MSGAPP);
        peer.awaitStream(Lane.MESSAGE);
        awaitAttached();

        manager.sendAll(LongStream.range(0, 20)
                .mapToObj(Transports::heartbeat)
                .map(Envelope::of)
                .toList());

        await().until(() -> lane(manager, Lane.MESSAGE).delivered() == 20);
        await().until(() -> lane(manager, Lane.MESSAGE).roundTripP50Nanos() > 0);
        assertThat(lane(manager, Lane.MESSAGE).sent()).isEqualTo(20);
        assertThat(lane(manager, Lane.MESSAGE).inDoubt()).isZero();
    }

    @Test
    void shouldReportUnreachableAndRedialWhenAcknowledgementsStop() {
        start(config().streamTimeout(Duration.ofSeconds(1))
                .acknowledgements(Duration.ofMillis(50), Duration.ofMillis(50)));
        ScriptedStream silent = peer.awaitStream(Lane.MESSAGE);
        awaitAttached();
        silent.beSilent();
        manager.send(heartbeat(1));

        ScriptedStream next = peer.awaitStream(Lane.MESSAGE);
        manager.send(heartbeat(2));

        await().until(() -> next.messages().equals(List.of(heartbeat(2))));
        await().until(() -> reports.unreachable().contains(REMOTE));
        assertThat(lane(manager, Lane.MESSAGE).inDoubt()).isEqualTo(1);
        assertThat(reports.threads()).doesNotContain(Thread.currentThread());
    }

    @Test
    void shouldCloseConnectionWhenAcknowledgementsStop() {
        AtomicBoolean ended = new AtomicBoolean();
        peer.on(STREAM_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(ScriptedStream.CONTINUE + ScriptedStream.ACCEPTED));
            try {
                in.transferTo(OutputStream.nullOutputStream());
            } finally {
                ended.set(true);
            }
        });

        start(config().streamTimeout(Duration.ofSeconds(1))
                .acknowledgements(Duration.ofMillis(50), Duration.ofMillis(50)));

        await().untilTrue(ended);
    }

    @Test
    void shouldRedialWhenPeerEndsResponse() throws IOException {
        start(config());
        ScriptedStream ended = peer.awaitStream(Lane.MESSAGE);
        awaitAttached();

        ended.end();

        ScriptedStream next = peer.awaitStream(Lane.MESSAGE);
        manager.send(heartbeat(3));
        await().until(() -> next.messages().equals(List.of(heartbeat(3))));
        await().untilAsserted(
                        () -> assertThat(peer.open()).as("open connections").isEqualTo(2));
    }

    @Test
    void shouldResetEncoderOnRedial() {
        start(config());
        ScriptedStream first = peer.awaitStream(Lane.MSGAPP);
        awaitAttached();
        manager.sendAll(Stream.of(app(1), app(2), app(3)).map(Envelope::of).toList());
        await().until(() -> first.messages().size() == 3);

        peer.cut();
        ScriptedStream second = peer.awaitStream(Lane.MSGAPP);
        manager.sendAll(Stream.of(app(4), app(5)).map(Envelope::of).toList());

        // The new decoder starts at term 0 and index 0, so it would decode these messages incorrectly if the encoder
        // had kept the first stream's state.
        await().until(() -> second.messages().equals(List.of(app(4), app(5))));
    }

    @Test
    void shouldAccountForEveryMessageWhenStreamsResetUnderLoad() throws Exception {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        start(config());
        awaitAttached();
        AtomicBoolean stop = new AtomicBoolean();
        AtomicInteger sent = new AtomicInteger();
        Thread load = new Thread(() -> {
            while (!stop.get()) {
                manager.send(app(sent.incrementAndGet(), 200));
                if (sent.get() % 50 == 0) {
                    Thread.onSpinWait();
                }
            }
        });
        load.start();
        try {
            for (int cut = 0; cut < 40; cut++) {
                ScriptedStream stream = peer.awaitStream(Lane.MSGAPP);
                int messages = random.nextInt(100);
                // This stream may already have been reset in the previous iteration.
                await("seed " + seed).until(() -> stream.messages().size() >= messages || stream.isOver());
                peer.cut();
            }
        } finally {
            stop.set(true);
            load.join();
        }

        await("seed " + seed).untilAsserted(() -> {
            long accounted = 0;
            for (Lane each : Lane.values()) {
                accounted += lane(manager, each).delivered()
                        + lane(manager, each).inDoubt()
                        + lane(manager, each).dropped().values().stream()
                                .mapToLong(Long::longValue)
                                .sum();
            }
            assertThat(accounted).as("seed %d", seed).isEqualTo(sent.get());
        });
        awaitAttached();
    }

    @Test
    void shouldNotMeasureRoundTripWithoutFullAcks() {
        start(config());
        ScriptedStream messages = peer.awaitStream(Lane.MESSAGE);
        await().until(() -> messages.linkHeartbeats() >= 2);

        manager.send(heartbeat(1));

        await().until(() -> lane(manager, Lane.MESSAGE).delivered() == 1);
        assertThat(lane(manager, Lane.MESSAGE).roundTripP50Nanos()).isZero();
    }

    @Test
    void shouldDialWhenSchemeIsUppercase() {
        manager = managers.started(
                config().peerUrls(List.of(URI.create("HTTP://10.0.0.1:2380"))),
                reports,
                URI.create("HTTP://" + peer.url().getAuthority()));

        awaitAttached();

        assertThat(peer.requests(STREAM_MESSAGE).get(0).all("X-PeerURLs")).containsExactly("http://10.0.0.1:2380");
    }

    private void awaitAttached() {
        await().until(() -> lane(manager, Lane.MSGAPP).attached()
                && lane(manager, Lane.MESSAGE).attached());
    }

    private static void awaitLatch(CountDownLatch latch) {
        try {
            assertThat(latch.await(20, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
