package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.sidecarclient.SnapshotEvent;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.eclipse.jetty.util.IO;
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
        RecordingCallback raftA = new RecordingCallback();
        RecordingCallback raftB = new RecordingCallback();
        AtomicReference<SnapshotEvent> last = new AtomicReference<>();
        SidecarClient a = client(nodeA, Sidecars.A, raftA, last::set);
        SidecarClient b = client(nodeB, Sidecars.B, raftB, event -> {});
        await().atMost(STEP_TIMEOUT).until(() -> a.isConnected() && a.isReachable(Sidecars.B));
        Message.Builder message = Sidecars.message(0).toBuilder().setType(MessageType.MsgSnap);
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(9);
        long start = System.nanoTime();

        Future<byte[]> sent = threads.submit(() -> {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            a.sendSnapshot(Envelope.of(message.build()), new DigestInputStream(new GeneratedData(39, SIZE), digest));
            return digest.digest();
        });
        for (int fault = 1; fault <= FAULTS; fault++) {
            await().atMost(STEP_TIMEOUT)
                    .pollInterval(Duration.ofMillis(10))
                    .failFast(() -> !raftA.snapshots().isEmpty())
                    .until(link::isBroken);
            if (KILLS.contains(fault)) {
                receiver.kill();
                receiver = sidecar("b", peerB, nodeB, fault);
            }
            link.reset(fault < FAULTS ? (fault + 1) * Link.BETWEEN_FAULTS : Long.MAX_VALUE);
        }
        await().atMost(STEP_TIMEOUT).until(() -> last.get().state().matches("finished|failed"));

        System.out.printf(
                "sent %d bytes for a %d-byte snapshot (%.4fx) in %d s; %s%n",
                link.bytes.get(),
                SIZE,
                (double) link.bytes.get() / SIZE,
                Duration.ofNanos(System.nanoTime() - start).toSeconds(),
                last.get());
        assertThat(last.get().state()).as(sender.output()).isEqualTo("finished");
        assertThat(link.bytes).hasValueLessThanOrEqualTo(SIZE + SIZE / 10);
        MessageDigest received = MessageDigest.getInstance("SHA-256");
        try (InputStream data = new DigestInputStream(b.readSnapshot(0, 1, 9), received)) {
            data.transferTo(OutputStream.nullOutputStream());
        }
        assertThat(received.digest()).isEqualTo(sent.get());
        await().atMost(STEP_TIMEOUT).until(() -> !raftB.processed().isEmpty());
        assertThat(b.deleteSnapshot(0, 1, 9)).isTrue();
        assertThat(raftB.processed()).containsExactly(message.build());
        assertThat(raftA.snapshots()).containsExactly(new SnapshotReport(Sidecars.B, SnapshotStatus.FINISH));
        for (String member : List.of("a", "b")) {
            try (Stream<Path> files = Files.list(directory.resolve(member))) {
                assertThat(files).containsExactly(directory.resolve(member).resolve("rafthttp.lock"));
            }
        }
        assertThat(sender.output() + receiver.output()).doesNotContain("OutOfMemory");
    }

    private ChildProcess sidecar(String member, URI listen, URI node, int run) {
        ChildProcess sidecar = Jvm.rafthttp(
                        // Enable the C2 compiler, which has intrinsics for SHA-256.
                        List.of("-Xmx64m", "-XX:TieredStopAtLevel=4"),
                        List.of(
                                "sidecar",
                                "--member-id=" + member,
                                "--cluster-id=cafe",
                                "--peer=a=" + peerA,
                                "--peer=b=" + linkToB,
                                "--listen-peer-urls=" + listen,
                                "--listen-node=" + node,
                                // Use a long snapshot timeout, because a restart may be slow on a busy machine.
                                "--peer-snapshot-timeout=5m",
                                "--snapshot-dir=" + directory.resolve(member),
                                "--state-dir=" + directory.resolve("state-" + member)))
                .start(directory.resolve(member + run + ".log"));
        running.add(0, sidecar);
        return sidecar.awaitHealthy(node);
    }

    private SidecarClient client(URI node, MemberId member, RecordingCallback raft, Consumer<SnapshotEvent> progress) {
        SidecarClient client = SidecarClient.builder(node, member, ClusterId.parse("cafe"), raft)
                .snapshotProgress(progress)
                .separateSnapshots((snapshot, bytes) -> raft.process(snapshot))
                .build();
        running.add(0, client);
        client.start();
        return client;
    }

    /**
     * A TCP proxy that counts the bytes sent to sidecar b, including discarded bytes. Once the count reaches a limit,
     * the proxy discards all data until it is reset. This ensures that every fault interrupts the transfer, regardless
     * of timing.
     */
    private final class Link implements AutoCloseable {
        static final long BETWEEN_FAULTS = SIZE / (FAULTS + 1);

        private final ServerSocket server =
                new ServerSocket(linkToB.getPort(), 50, InetAddress.getByName(linkToB.getHost()));
        private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
        private final AtomicLong bytes = new AtomicLong();
        private volatile long limit = BETWEEN_FAULTS;

        Link() throws IOException {
            threads.execute(() -> {
                while (!server.isClosed()) {
                    accept();
                }
            });
        }

        private void accept() {
            Socket from = null;
            try {
                from = server.accept();
                forward(from, new Socket(peerB.getHost(), peerB.getPort()));
            } catch (IOException e) {
                IO.close(from);
            }
        }

        private synchronized void forward(Socket from, Socket to) throws IOException {
            for (Socket socket : List.of(from, to)) {
                sockets.add(socket);
                socket.setTcpNoDelay(true);
                socket.setSoLinger(true, 0);
            }
            threads.execute(() -> copy(from, to, true));
            threads.execute(() -> copy(to, from, false));
        }

        private void copy(Socket from, Socket to, boolean counts) {
            byte[] buffer = new byte[64 << 10];
            try (from;
                    to) {
                InputStream in = from.getInputStream();
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                    if (!counts || bytes.addAndGet(read) < limit) {
                        to.getOutputStream().write(buffer, 0, read);
                    }
                }
            } catch (IOException reset) {
                // Closing the sockets propagates the reset to both sides.
            }
        }

        boolean isBroken() {
            return bytes.get() >= limit;
        }

        synchronized void reset(long nextLimit) {
            sockets.forEach(IO::close);
            sockets.clear();
            limit = nextLimit;
        }

        @Override
        public void close() throws IOException {
            server.close();
            reset(0);
        }
    }
}
