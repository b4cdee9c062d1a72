package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Java client against real sidecar processes. */
@Tag("nodes")
class JavaClientIT {
    private static final MemberId A = new MemberId(0xa);
    private static final MemberId B = new MemberId(0xb);
    private static final MemberId UNKNOWN = new MemberId(0xc);

    private final Map<MemberId, List<URI>> peers = Map.of(A, List.of(FreeUrls.next()), B, List.of(FreeUrls.next()));
    private final Map<MemberId, URI> nodes = Map.of(A, FreeUrls.next(), B, FreeUrls.next());
    private final RecordingCallback raftA = new RecordingCallback();
    private final RecordingCallback raftB = new RecordingCallback();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldDeliverSnapshotLargerThanSidecarHeap() {
        byte[] data = new byte[256 << 20];
        new Random(63).nextBytes(data);
        Message.Builder builder = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(A.value())
                .setTo(B.value())
                .setTerm(7);
        builder.getSnapshotBuilder()
                .setData(UnsafeByteOperations.unsafeWrap(data))
                .getMetadataBuilder()
                .setTerm(7)
                .setIndex(9);
        Message snapshot = builder.build();

        try (ChildProcess sidecarA = sidecar(A);
                ChildProcess sidecarB = sidecar(B);
                SidecarClient a = client(A, raftA);
                SidecarClient b = client(B, raftB)) {
            await().atMost(RaftMember.TIMEOUT).until(() -> a.isConnected() && b.isConnected() && a.isReachable(B));

            a.send(snapshot);

            await().atMost(RaftMember.TIMEOUT).until(() -> !raftA.snapshots().isEmpty());
            // Send a second snapshot as a barrier. A duplicate result for the first snapshot would arrive before this
            // one's result.
            a.send(builder.setTo(UNKNOWN.value()).clearSnapshot().build());
            await().atMost(RaftMember.TIMEOUT).until(() -> raftA.snapshots().size() > 1);
            assertThat(raftA.snapshots())
                    .containsExactly(
                            new SnapshotReport(B, SnapshotStatus.FINISH),
                            new SnapshotReport(UNKNOWN, SnapshotStatus.FAILURE));
            await().atMost(RaftMember.TIMEOUT).until(() -> !raftB.processed().isEmpty());
            // Compare manually, because AssertJ would print 256 MiB on failure.
            boolean isUnchanged = raftB.processed().equals(List.of(snapshot));
            assertThat(isUnchanged).as("the snapshot is unchanged").isTrue();
            assertThat(sidecarA.output() + sidecarB.output()).doesNotContain("OutOfMemory");
        }
    }

    private ChildProcess sidecar(MemberId member) {
        return Jvm.rafthttp(
                        // Enable the C2 compiler, which has intrinsics for SHA-256.
                        List.of("-Xmx128m", "-XX:TieredStopAtLevel=4"),
                        List.of(
                                "sidecar",
                                "--member-id=" + member,
                                "--cluster-id=1",
                                "--peer=" + member + "=" + peers.get(member).get(0),
                                "--listen-node=" + nodes.get(member),
                                "--snapshot-dir=" + directory.resolve("snapshots-" + member),
                                "--state-dir=" + directory.resolve("state-" + member)))
                .start(directory.resolve(member + ".log"));
    }

    private SidecarClient client(MemberId member, RecordingCallback raft) {
        SidecarClient client = SidecarClient.builder(nodes.get(member), member, new ClusterId(1), raft)
                .build();
        client.setPeers(peers, Set.of());
        client.start();
        return client;
    }
}
