package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.TcpProxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Silences the link between node a and its sidecar without closing it, as a failed cable or firewall does. */
class SilentNodeLinkIT extends SidecarFixture {
    private final TcpProxy link = new TcpProxy(nodeA);

    @Test
    void shouldReportMemberUnreachableAndCompletePendingCallsWhenLinkGoesSilent() throws Exception {
        ChildProcess sidecar = startSidecarBehindLink();
        TestNode b = startWithNode(optionsOfB());
        RecordingCallback raft = new RecordingCallback();
        SidecarClient a =
                SidecarClient.builder(link.url(), Sidecars.A, Sidecars.CLUSTER).build(raft);
        running.add(0, a);
        a.start();
        assertThat(a.awaitConnected(AWAIT_TIMEOUT)).isTrue();
        awaitStreams(nodeA);
        awaitStreams(nodeB);
        // Node b does not fetch this snapshot, so the transfer is pending when the link fails.
        CompletableFuture<Void> outgoing =
                a.sendSnapshot(Envelope.of(Sidecars.snapshot(0)), new GeneratedData(1, 1 << 20), 1 << 20);
        b.nextOffer();

        link.silent(true);
        a.send(Sidecars.message(1));
        CompletableFuture<Void> change = a.markRemoved(MemberId.parse("c"));
        NodeSocket incoming = b.sendSnapshot(Envelope.of(toA(Sidecars.snapshot(100))));

        await().atMost(AWAIT_TIMEOUT).until(outgoing::isCompletedExceptionally);
        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> {
            assertThat(raft.snapshots()).containsExactly(new SnapshotReport(Sidecars.B, SnapshotStatus.FAILURE));
            assertThat(raft.unreachable()).contains(Sidecars.B);
        });
        assertThat(a.isConnected()).isFalse();
        assertThat(TestNode.result(incoming)).isNotEmpty();
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> sidecar.output().contains("node detached: nothing was read from the node"));
        b.send(toA(Sidecars.message(2)));
        assertThat(b.nextLoss(DropReason.UNREACHABLE).getMember()).isEqualTo(Sidecars.A.value());

        link.silent(false);

        assertThat(change).as("repeated in the next session").succeedsWithin(AWAIT_TIMEOUT);
        Message later = toA(Sidecars.message(3));
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            b.send(later);
            return raft.processed().contains(later);
        });
    }

    private static Message toA(Message message) {
        return message.toBuilder()
                .setFrom(Sidecars.B.value())
                .setTo(Sidecars.A.value())
                .build();
    }

    private ChildProcess startSidecarBehindLink() {

        running.add(link);

        ChildProcess sidecar = commandOfA(List.of(), nodeA).start(directory.resolve("a.log"));
        running.add(sidecar);
        return sidecar.awaitHealthy(nodeA);
    }

    @Override
    protected long sessionNanos() {
        return System.nanoTime();
    }
}
