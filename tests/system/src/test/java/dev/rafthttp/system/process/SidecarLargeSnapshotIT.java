package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.testkit.TcpProxy;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Transfers 2 GiB between sidecars with 64 MiB heaps, resetting the link 20 times and killing the receiver twice. */
@Tag("network")
class SidecarLargeSnapshotIT extends SidecarFixture {
    private static final long SIZE = 2L << 30;
    private static final int FAULTS = 22;
    private static final Set<Integer> KILLS = Set.of(7, 15);
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(5);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final URI linkToB = FreeUrls.next();

    @Test
    void shouldDeliverSnapshotOnceDespiteResetsAndReceiverRestarts() throws Exception {
        running.add(threads::shutdownNow);
        Link link = new Link();
        running.add(link);
        ChildProcess sender = sidecar("a", peerA, nodeA, 0);
        ChildProcess receiver = sidecar("b", peerB, nodeB, 0);
        TestNode a = attach(optionsOfA());
        TestNode b = attach(optionsOfB());
        awaitStreams();
        Message.Builder message = Sidecars.message(0).toBuilder().setType(MessageType.MsgSnap);
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(9);
        long start = System.nanoTime();

        MessageDigest sent = MessageDigest.getInstance("SHA-256");
        NodeSocket transfer =
                a.sendSnapshot(Envelope.of(message.build()), new DigestInputStream(new GeneratedData(39, SIZE), sent));
        Future<String> result = threads.submit(() -> TestNode.result(transfer));
        for (int fault = 1; fault <= FAULTS; fault++) {
            await().atMost(STEP_TIMEOUT)
                    .pollInterval(Duration.ofMillis(10))
                    .failFast(() -> assertThat(result).as(sender::output).isNotDone())
                    .until(link::isBroken);
            if (KILLS.contains(fault)) {
                receiver.kill();
                receiver = sidecar("b", peerB, nodeB, fault);
                b = attach(optionsOfB());
            }
            link.reset(fault < FAULTS ? (fault + 1) * Link.BETWEEN_FAULTS : Long.MAX_VALUE);
        }
        SnapshotOffer offer = b.nextOffer();
        MessageDigest received = MessageDigest.getInstance("SHA-256");
        b.fetch(offer, new DigestOutputStream(OutputStream.nullOutputStream(), received), "");

        assertThat(result.get()).as(sender.output()).isEmpty();
        System.out.printf(
                "sent %d bytes for a %d-byte snapshot (%.4fx) in %d s%n",
                link.bytes.get(),
                SIZE,
                (double) link.bytes.get() / SIZE,
                Duration.ofNanos(System.nanoTime() - start).toSeconds());
        assertThat(link.bytes).hasValueLessThanOrEqualTo(SIZE + SIZE / 10);
        assertThat(received.digest()).isEqualTo(sent.digest());
        assertThat(TestNode.envelope(offer.getMessage()).message()).isEqualTo(message.build());
        assertThat(nodeStatus(nodeB).get("waitingMessages").getAsInt())
                .as("further offers")
                .isZero();
        for (String member : List.of("a", "b")) {
            await().atMost(STEP_TIMEOUT).untilAsserted(() -> {
                try (Stream<Path> files = Files.list(directory.resolve(member))) {
                    assertThat(files).containsExactly(directory.resolve(member).resolve("rafthttp.lock"));
                }
            });
        }
        assertThat(sender.output() + receiver.output()).doesNotContain("OutOfMemory");
    }

    private ChildProcess sidecar(String member, URI listen, URI node, int run) {
        ChildProcess sidecar = SidecarLauncher.member(member, "cafe")
                .peer("a", peerA)
                .peer("b", linkToB)
                .options("--listen-peer-urls=" + listen)
                .listenNode(node)
                // Use a long snapshot timeout, because a restart may be slow on a busy machine.
                .options("--peer-snapshot-timeout=5m")
                .snapshotDir(directory.resolve(member))
                .fromClassPath("-Xmx64m", Jvm.C2)
                .start(directory.resolve(member + run + ".log"));
        running.add(0, sidecar);
        return sidecar.awaitHealthy(node);
    }

    /**
     * A TCP proxy that counts the bytes sent to sidecar b, including discarded bytes. Once the count reaches a limit,
     * the proxy discards all data until it is reset. This ensures that every fault interrupts the transfer, regardless
     * of timing.
     */
    private final class Link implements AutoCloseable {
        static final long BETWEEN_FAULTS = SIZE / (FAULTS + 1);

        private final TcpProxy proxy = new TcpProxy(linkToB.getPort(), peerB);
        private final AtomicLong bytes = new AtomicLong();
        private volatile long limit = BETWEEN_FAULTS;

        Link() {
            proxy.resetOnClose();
            proxy.filter(read -> bytes.addAndGet(read) < limit);
        }

        boolean isBroken() {
            return bytes.get() >= limit;
        }

        void reset(long nextLimit) {
            proxy.cut();
            limit = nextLimit;
        }

        @Override
        public void close() {
            proxy.close();
        }
    }
}
