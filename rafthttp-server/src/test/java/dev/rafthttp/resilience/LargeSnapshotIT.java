package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.transport.JettyRaftTransport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** A snapshot takes the same memory whatever the size of its data. */
class LargeSnapshotIT {
    private static final long SNAPSHOT_DATA_BYTES = 1L << 30;

    @Test
    void shouldSendAndReceiveOneGibibyteWhenTheHeapIsAnEighthOfThat() throws Exception {
        // Beside the heap the limit holds for what Jetty's pools have outside of it.
        List<String> limits = List.of("-Xmx128m", "-XX:MaxDirectMemorySize=32m");
        String output = Jvm.main(limits, SmallHeap.class, List.of()).check();

        assertThat(output)
                .containsPattern("sent 1073741824 bytes of checksum ([0-9a-f]+), received 1073741824 of \\1\\R");
    }

    /** Both members in a JVM whose heap holds an eighth of the snapshot data. */
    static final class SmallHeap {
        public static void main(String[] args) throws Exception {
            long[] received = new long[2];
            SnapshotReceiver receiver = (snapshot, snapshotData) -> {
                CRC32C checksum = new CRC32C();
                byte[] buffer = new byte[64 << 10];
                for (int read = snapshotData.read(buffer); read >= 0; read = snapshotData.read(buffer)) {
                    checksum.update(buffer, 0, read);
                    received[0] += read;
                }
                received[1] = checksum.getValue();
                return RaftCallback.TAKEN;
            };
            try (JettyRaftTransport from = member(1, SnapshotReceiver.NONE);
                    JettyRaftTransport to = member(2, receiver)) {
                from.addPeer(new MemberId(2), to.urls());
                to.addPeer(new MemberId(1), from.urls());
                GeneratedData snapshotData = new GeneratedData(1, SNAPSHOT_DATA_BYTES);
                from.sendSnapshot(snapshot(), snapshotData, SNAPSHOT_DATA_BYTES)
                        .toCompletableFuture()
                        .get(10, TimeUnit.MINUTES);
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
