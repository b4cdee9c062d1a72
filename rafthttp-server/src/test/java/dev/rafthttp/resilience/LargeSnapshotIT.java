package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a snapshot's memory use is independent of its size, and that several fit in a small heap. */
@Tag("network")
class LargeSnapshotIT {
    private static final long SNAPSHOT_DATA_BYTES = 1L << 30;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    @Test
    void shouldTransferSnapshotLargerThanHeap(@TempDir Path directory) throws Exception {
        // Also limit direct memory, which Jetty's buffer pools use.
        List<String> limits = List.of("-Xmx128m", "-XX:MaxDirectMemorySize=32m");
        String output = Jvm.main(limits, SmallHeap.class, List.of(directory.toString()))
                .timeout(TIMEOUT)
                .check();

        assertThat(output)
                .containsPattern("sent 1073741824 bytes of checksum ([0-9a-f]+), received 1073741824 of \\1\\R");
    }

    @Test
    void shouldReceiveEightSnapshotsAtOnceInSmallestHeap(@TempDir Path directory) throws Exception {
        List<String> limits = List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError");

        String output = Jvm.main(limits, EightAtOnce.class, List.of(directory.toString()))
                .timeout(TIMEOUT)
                .check();

        assertThat(output).contains("8 intact copies");
    }

    /** Runs a receiver and eight senders, each of which waits halfway until all have come that far. */
    static final class EightAtOnce {
        private static final int SENDERS = 8;
        private static final int BYTES = 64 << 20;

        public static void main(String[] args) throws Exception {
            Path file = Path.of(args[0], "data");
            Files.copy(new GeneratedData(1, BYTES), file);
            AtomicInteger intact = new AtomicInteger();
            SnapshotReceiver receiver = new TestReceiver(Path.of(args[0], "received"), (snapshot, data) -> {
                intact.addAndGet(Files.mismatch(file, data) < 0 ? 1 : 0);
                return RaftCallback.ACCEPTED;
            });
            Phaser halfway = new Phaser(SENDERS);
            List<JettyRaftTransport> senders = new ArrayList<>();
            List<CompletableFuture<Void>> transfers = new ArrayList<>();
            try (JettyRaftTransport to = SmallHeap.member(100, receiver)) {
                for (int id = 1; id <= SENDERS; id++) {
                    JettyRaftTransport from = SmallHeap.member(id, new FileSnapshotStore(Path.of(args[0], "of" + id)));
                    senders.add(from);
                    from.addPeer(new MemberId(100), to.urls());
                    to.addPeer(new MemberId(id), from.urls());
                }
                for (int id = 1; id <= SENDERS; id++) {
                    Envelope snapshot = Envelope.of(TestMember.message(MessageType.MsgSnap, id, 100, 0));
                    transfers.add(senders.get(id - 1)
                            .sendSnapshot(snapshot, pausing(SnapshotSource.of(file), halfway))
                            .toCompletableFuture());
                }
                transfers.forEach(CompletableFuture::join);
            } finally {
                senders.forEach(JettyRaftTransport::close);
            }
            System.out.println(intact + " intact copies");
        }

        private static SnapshotSource pausing(SnapshotSource data, Phaser halfway) {
            return new SnapshotSource() {
                @Override
                public long size() {
                    return BYTES;
                }

                @Override
                public int read(long position, ByteBuffer target) throws IOException {
                    if (position >= BYTES / 2 && halfway.getPhase() == 0) {
                        halfway.arriveAndAwaitAdvance();
                    }
                    return data.read(position, target);
                }

                @Override
                public void close() throws IOException {
                    data.close();
                }
            };
        }
    }

    /** Runs both members in a JVM whose heap is an eighth of the snapshot size. */
    static final class SmallHeap {
        public static void main(String[] args) throws Exception {
            long[] received = new long[2];
            SnapshotReceiver receiver = new TestReceiver(Path.of(args[0]), (snapshot, data) -> {
                try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(data), new CRC32C())) {
                    received[0] = in.transferTo(OutputStream.nullOutputStream());
                    received[1] = in.getChecksum().getValue();
                }
                return RaftCallback.ACCEPTED;
            });
            try (JettyRaftTransport from = member(1, new FileSnapshotStore(Path.of(args[0], "sender")));
                    JettyRaftTransport to = member(2, receiver)) {
                from.addPeer(new MemberId(2), to.urls());
                to.addPeer(new MemberId(1), from.urls());
                GeneratedData snapshotData = new GeneratedData(1, SNAPSHOT_DATA_BYTES);
                Path file = Path.of(args[0], "data");
                Files.copy(snapshotData, file);
                from.sendSnapshot(Envelope.of(snapshot()), SnapshotSource.of(file))
                        .toCompletableFuture()
                        .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                System.out.printf(
                        "sent %d bytes of checksum %x, received %d of %x%n",
                        snapshotData.position(), snapshotData.checksum(), received[0], received[1]);
            }
        }

        private static Message snapshot() {
            return TestMember.message(MessageType.MsgSnap, 1, 2, 0);
        }

        private static JettyRaftTransport member(long id, SnapshotReceiver receiver) {
            JettyRaftTransport transport = JettyRaftTransport.builder(new MemberId(id), new ClusterId(0xcafe))
                    .unreachableTimeout(Duration.ofSeconds(30))
                    .listen("127.0.0.1", 0)
                    .snapshotReceiver(receiver)
                    .build(new RecordingCallback());
            transport.start();
            return transport;
        }
    }
}
