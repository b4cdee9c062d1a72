package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OutboxTest {
    private static final MemberId B = new MemberId(0xb);
    private static final MemberId C = new MemberId(0xc);
    private static final ByteString MIB = ByteString.copyFrom(new byte[1 << 20]);

    private final RecordingCallback raft = new RecordingCallback();
    private final Reports reports = new Reports(raft, Runnable::run);
    private final Outbox outbox = new Outbox(reports);

    @ParameterizedTest
    @ValueSource(longs = {Envelope.NO_GROUP, 7})
    void shouldDequeueHeartbeatFirstWhenEntriesFillQueue(long group) throws InterruptedException {
        for (int i = 0; i < 100; i++) {
            outbox.send(message(B, group, MessageType.MsgApp, MIB));
        }
        long dropped = reports.droppedMessages();
        Envelope heartbeat = message(B, group, MessageType.MsgHeartbeat, ByteString.EMPTY);

        outbox.send(heartbeat);
        outbox.send(message(C, group, MessageType.MsgApp, MIB));

        assertThat(outbox.takeBatch(1).messages()).containsExactly(heartbeat);
        assertThat(reports.droppedMessages()).isPositive().isEqualTo(dropped);
    }

    @Test
    void shouldPreserveOrderWhenHeldMessagesAreReleased() throws InterruptedException {
        List<Envelope> toB = List.of(
                message(B, 0, MessageType.MsgVote, ByteString.EMPTY),
                message(B, 0, MessageType.MsgHeartbeat, ByteString.EMPTY));
        Envelope toC = message(C, 0, MessageType.MsgVote, ByteString.EMPTY);
        outbox.hold(Set.of(B));
        toB.forEach(outbox::send);
        outbox.send(toC);
        assertThat(outbox.takeBatch(1000).messages()).containsExactly(toC);

        outbox.hold(Set.of());

        assertThat(outbox.takeBatch(1000).messages()).isEqualTo(toB);
    }

    @Test
    void shouldReportEverySnapshotOnceWhenQueueOverflowsAndCloses() {
        for (int i = 0; i < 100; i++) {
            outbox.send(message(B, 0, MessageType.MsgSnap, MIB));
        }
        assertThat(raft.snapshots()).isNotEmpty();

        outbox.close();
        outbox.send(message(B, 0, MessageType.MsgSnap, MIB));

        assertThat(raft.snapshots()).hasSize(101).containsOnly(new SnapshotReport(B, SnapshotStatus.FAILURE));
        assertThat(reports.droppedMessages()).isEqualTo(101);
    }

    @Test
    void shouldReportBothSnapshotsWhenResultsArriveOutOfOrder() {
        Envelope large = message(B, 0, MessageType.MsgSnap, MIB);
        outbox.send(large);
        outbox.send(message(B, 0, MessageType.MsgSnap, ByteString.EMPTY));

        outbox.snapshots().complete(PendingSnapshots.Replica.of(large), SnapshotStatus.FINISH);
        outbox.snapshots().fail(large);

        assertThat(raft.snapshots())
                .extracting(SnapshotReport::status)
                .containsExactly(SnapshotStatus.FINISH, SnapshotStatus.FAILURE);
    }

    private static Envelope message(MemberId to, long group, MessageType type, ByteString context) {
        return new Envelope(
                to,
                group,
                Message.newBuilder()
                        .setType(type)
                        .setTo(to.value())
                        .setContext(context)
                        .build());
    }
}
