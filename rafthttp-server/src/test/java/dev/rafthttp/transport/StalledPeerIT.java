package dev.rafthttp.transport;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.transport.fixture.TestMember;
import dev.rafthttp.transport.fixture.TestMember.SnapshotReport;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Verifies that a MsgSnap passed to {@code send} cannot keep its memory from other peers, although it is in flight. */
class StalledPeerIT {
    private static final int BUDGET_BYTES = 64 << 20;

    /** Nearly the message size limit, and more than the socket buffers hold. */
    private static final ByteString DATA = ByteString.copyFrom(new byte[BUDGET_BYTES / 4 - 1024]);

    @Test
    void shouldDeliverSnapshotToHealthyPeerWhenPostsToAnotherStall() {
        try (TestMember leader = new TestMember(
                        1, builder -> builder.maxMemoryBytes(BUDGET_BYTES).snapshotTimeout(Duration.ofMinutes(5)));
                TestMember healthy = new TestMember(2, builder -> builder);
                TestMember stalled = new TestMember(3, builder -> builder);
                TcpProxy link = new TcpProxy(stalled.url())) {
            leader.connect(healthy);
            leader.addPeer(stalled, link.url());
            stalled.addPeer(leader, leader.url());
            leader.awaitStreamsTo(stalled);
            link.silent(true);
            leader.transport().send(snapshot(stalled, 1));
            leader.transport().send(snapshot(stalled, 2));

            // Like Raft, send again after a failure.
            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> {
                        leader.transport().send(snapshot(healthy, 3));
                        return leader.snapshotReports.contains(new SnapshotReport(3, SnapshotStatus.FINISH));
                    });
        }
    }

    private static Message snapshot(TestMember to, long index) {
        return TestMember.message(MessageType.MsgSnap, 1, to.id().value(), 0).toBuilder()
                .setSnapshot(Snapshot.newBuilder()
                        .setData(DATA)
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(1).setIndex(index)))
                .build();
    }
}
