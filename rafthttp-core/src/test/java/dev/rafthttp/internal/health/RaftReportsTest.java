package dev.rafthttp.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RaftReportsTest {
    private static final MemberId A = new MemberId(2);
    private static final MemberId B = new MemberId(3);

    private final PeerFixture fixture = new PeerFixture();
    private final List<Runnable> tasks = new ArrayList<>();
    private final RaftReports reports = new RaftReports(PeerFixture.node(fixture.raft), tasks::add, fixture.scheduler);

    @Test
    void shouldReportInOrderOnOneThreadWhenAllPeersFail() {
        List<MemberId> peers = LongStream.range(2, 258).mapToObj(MemberId::new).toList();

        peers.forEach(reports::unreachable);

        assertThat(tasks).hasSize(1);
        tasks.get(0).run();
        assertThat(fixture.raft.unreachable()).isEqualTo(peers);
    }

    @Test
    void shouldReportOnCallingThreadWhenHookReplacesExecutor() {
        List<String> calls = new ArrayList<>();
        RaftReports direct = RaftReports.on(
                Runnable::run,
                PeerFixture.node(new RaftCallback() {
                    @Override
                    public CompletionStage<Void> process(Envelope envelope) {
                        return ACCEPTED;
                    }

                    @Override
                    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
                        calls.add("snapshot " + snapshot.group());
                    }

                    @Override
                    public void reportDropped(MemberId peer, long group, DropReason reason) {
                        calls.add("dropped " + group);
                    }

                    @Override
                    public void reportRemoved(RemovedMemberException cause) {}
                }),
                fixture.scheduler);

        direct.snapshot(new Envelope(A, 0, Message.getDefaultInstance()), SnapshotStatus.FAILURE);
        direct.snapshot(new Envelope(A, 7, Message.getDefaultInstance()), SnapshotStatus.FAILURE);
        direct.dropped(A, 8, DropReason.QUEUE_FULL);

        assertThat(calls).containsExactly("snapshot 0", "snapshot 7", "dropped 8");
    }

    @Test
    void shouldRejectNewDropReportsWhileTooManyArePending() {
        long limit = RaftReports.MAX_WAITING_DROPS;
        for (long group = 1; group <= limit; group++) {
            assertThat(reports.dropped(A, group, DropReason.BACKLOG_FULL)).isTrue();
        }

        assertThat(reports.dropped(A, limit, DropReason.BACKLOG_FULL)).isTrue();
        assertThat(reports.dropped(A, limit + 1, DropReason.BACKLOG_FULL)).isFalse();

        tasks.remove(0).run();
        assertThat(reports.dropped(A, limit + 1, DropReason.BACKLOG_FULL)).isTrue();
    }

    @Test
    void shouldSubmitNewTaskAfterQueueIsDrained() {
        reports.unreachable(A);
        tasks.remove(0).run();

        reports.unreachable(B);
        tasks.remove(0).run();

        assertThat(fixture.raft.unreachable()).containsExactly(A, B);
    }

    @Test
    void shouldReportSnapshotWhileUnreachableReportsArePending() {
        reports.unreachable(A);
        reports.snapshot(new Envelope(B, 0, Message.getDefaultInstance()), SnapshotStatus.FAILURE);

        tasks.get(1).run();

        assertThat(fixture.raft.snapshots()).hasSize(1);
        assertThat(fixture.raft.unreachable()).isEmpty();
    }
}
