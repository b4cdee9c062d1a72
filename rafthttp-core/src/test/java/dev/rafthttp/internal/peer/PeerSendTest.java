package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.fixture.TestMessages.snapshot;
import static dev.rafthttp.internal.peer.PeerBench.ID;
import static dev.rafthttp.internal.peer.PeerBench.writtenTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.common.StreamLimits;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests lane selection and drops for outbound messages. */
class PeerSendTest {
    private final PeerBench bench = new PeerBench();
    private final ScriptedSink msgApp = new ScriptedSink();
    private final ScriptedSink message = new ScriptedSink();

    @Test
    @Timeout(20)
    void shouldNeitherBlockNorThrowWhenAllLanesAreStalled() {
        bench.attach(StreamType.MSGAPP, msgApp.completeManually());
        bench.attach(StreamType.MESSAGE, message.completeManually());

        for (int i = 0; i < 10_000; i++) {
            bench.peer.send(Envelope.of(app(i)));
            bench.peer.send(Envelope.of(heartbeat(i)));
            bench.peer.send(Envelope.of(proposal(i)));
            bench.peer.send(Envelope.of(snapshot(i)));
        }

        long queued = 0;
        long dropped = 0;
        long sent = 0;
        for (LaneStatus lane : bench.peer.status().lanes().values()) {
            queued += lane.queuedMessages();
            sent += lane.sent();
            dropped +=
                    lane.dropped().values().stream().mapToLong(Long::longValue).sum();
        }

        assertThat(queued).isEqualTo(3 * 4096 + 64);
        assertThat(sent + queued + dropped).isEqualTo(40_000);
    }

    @Test
    void shouldRouteByMessageTypeWhenBothLanesAreAttached() {
        bench.attach(StreamType.MSGAPP, msgApp);
        bench.attach(StreamType.MESSAGE, message);

        bench.send(app(1), heartbeat(1), proposal(1));

        assertThat(writtenTo(message)).containsExactly("MsgHeartbeat 1", "MsgProp 1");
        assertThat(bench.status(Lane.MSGAPP).sent()).isEqualTo(1);
        assertThat(bench.status(Lane.MESSAGE).sent()).isEqualTo(2);
        assertThat(bench.posted()).isEmpty();
    }

    @Test
    void shouldAlwaysSendMsgSnapOverPipeline() {
        bench.attach(StreamType.MSGAPP, msgApp);
        bench.attach(StreamType.MESSAGE, message);

        bench.send(snapshot(7));

        assertThat(bench.posted()).containsExactly("MsgSnap 7");
    }

    @Test
    void shouldFallBackToMessageLaneInEtcdDialectUnlessMsgAppIsLarge() {
        PeerBench etcd = new PeerBench(builder -> builder, Dialect.ETCD, false);
        etcd.attach(StreamType.MESSAGE, message);

        etcd.send(app(1, 60 << 10), app(2, 1 << 20), heartbeat(1));

        assertThat(writtenTo(message)).containsExactly("MsgApp 1", "MsgHeartbeat 1");
        assertThat(etcd.posted()).containsExactly("MsgApp 2");
    }

    @Test
    void shouldPostEverythingWhenBothLanesAreDetached() {
        bench.failDials();

        bench.send(app(1), heartbeat(1), proposal(1));

        assertThat(bench.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 1", "MsgProp 1");
    }

    @Test
    void shouldPostAllMessagesToRemote() {
        PeerBench remote = new PeerBench(builder -> builder, true);

        remote.send(app(1), heartbeat(1));

        assertThat(remote.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 1");
        assertThat(remote.peer.status().remote()).isTrue();
    }

    @Test
    void shouldQueueMessagesWhileDialing() {
        bench.send(app(1), heartbeat(1));
        assertThat(bench.posted()).isEmpty();

        bench.attach(StreamType.MESSAGE, message);

        assertThat(writtenTo(message)).containsExactly("MsgHeartbeat 1");
        assertThat(bench.status(Lane.MSGAPP).queuedMessages()).isEqualTo(1);
    }

    @Test
    void shouldSendHeartbeatsBeforeBulkMessages() {
        bench.attach(StreamType.MESSAGE, message.completeManually());
        bench.send(heartbeat(0), proposal(1), proposal(2), proposal(3), heartbeat(4), heartbeat(5));

        message.completeAtOnce().succeed();
        bench.settle();

        assertThat(writtenTo(message))
                .containsExactly(
                        "MsgHeartbeat 0", "MsgHeartbeat 4", "MsgHeartbeat 5", "MsgProp 1", "MsgProp 2", "MsgProp 3");
    }

    @Test
    void shouldAcceptHeartbeatsWhenProposalsFillQueue() {
        bench.attach(StreamType.MESSAGE, message.completeManually());
        for (int i = 0; i < 5000; i++) {
            bench.peer.send(Envelope.of(proposal(i)));
        }

        bench.send(heartbeat(1));

        assertThat(bench.status(Lane.MESSAGE).dropped()).containsOnlyKeys(DropReason.QUEUE_FULL);
        assertThat(bench.metrics.count("dropped", Lane.MESSAGE, MessageType.MsgProp, DropReason.QUEUE_FULL))
                .isPositive();
        assertThat(bench.metrics.count("dropped", Lane.MESSAGE, MessageType.MsgHeartbeat, DropReason.QUEUE_FULL))
                .isZero();
    }

    @Test
    void shouldDropMessagesWhenQueueIsFull() {
        bench.attach(StreamType.MSGAPP, msgApp.completeManually());
        bench.send(app(0));
        for (int i = 1; i <= 5000; i++) {
            bench.peer.send(Envelope.of(app(i)));
        }

        assertThat(bench.status(Lane.MSGAPP).queuedMessages()).isEqualTo(4096);
        assertThat(bench.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.QUEUE_FULL, 904L));
        assertThat(bench.metrics.count("dropped", Lane.MSGAPP, MessageType.MsgApp, DropReason.QUEUE_FULL))
                .isEqualTo(904);
    }

    @Test
    void shouldDropMessagesWhenMemoryBudgetIsExhausted() {
        PeerBench small = new PeerBench(builder -> builder.queue(4096, 8 << 20), false);
        small.attach(StreamType.MSGAPP, msgApp.completeManually());
        Message mebibyte = app(0, 1 << 20);
        small.send(mebibyte);
        for (int i = 0; i < 20; i++) {
            small.peer.send(Envelope.of(mebibyte));
        }

        assertThat(small.status(Lane.MSGAPP).queuedBytes()).isBetween(6L << 20, 7L << 20);
        assertThat(small.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.MEMORY_LIMIT, 14L));
    }

    @Test
    void shouldDropMessagesWhenPipelineIsFull() {
        bench.failDials();
        for (int i = 0; i < 100; i++) {
            bench.peer.send(Envelope.of(heartbeat(i)));
        }

        assertThat(bench.status(Lane.PIPELINE).sent()).isEqualTo(4);
        assertThat(bench.status(Lane.PIPELINE).queuedMessages()).isEqualTo(64);
        assertThat(bench.status(Lane.PIPELINE).dropped()).containsExactly(entry(DropReason.NO_ROUTE, 32L));
    }

    @Test
    void shouldApplyPeerSizeLimitToPosts() {
        bench.failDials();
        bench.peer.limitsAnnounced(new StreamLimits(1 << 10, 16));

        bench.send(proposal(1, 2 << 10), proposal(2, 500));

        assertThat(bench.status(Lane.PIPELINE).sent()).isOne();
        assertThat(bench.status(Lane.PIPELINE).dropped()).containsExactly(entry(DropReason.TOO_LARGE, 1L));
    }

    @Test
    void shouldDropQueuedMessagesWhenDialFails() {
        bench.send(heartbeat(1), heartbeat(2));

        bench.peer.dialFailed(
                StreamType.MESSAGE, PeerBench.URL, new PeerUnreachableException("connection refused"), false);
        bench.settle();

        assertThat(bench.status(Lane.MESSAGE).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 2L));
        assertThat(bench.raft.unreachable()).containsExactly(ID);
    }

    @Test
    void shouldRecordLastFailurePerLane() {
        assertThat(bench.status(Lane.MESSAGE).lastFailure()).isEmpty();

        bench.peer.dialFailed(
                StreamType.MESSAGE, PeerBench.URL, new PeerUnreachableException("connection refused"), false);
        Instant dialFailedAt = bench.fixture.scheduler.now();
        assertThat(bench.status(Lane.MESSAGE).lastFailure())
                .contains(new LaneFailure(dialFailedAt, "connection refused"));
        assertThat(bench.status(Lane.MSGAPP).lastFailure()).isEmpty();

        OutboundStream stream = bench.attach(StreamType.MESSAGE, message);
        bench.fixture.scheduler.advance(Duration.ofSeconds(1));
        Instant reset = bench.fixture.scheduler.now();
        stream.close(new PeerUnreachableException("connection reset"));
        bench.settle();
        assertThat(bench.status(Lane.MESSAGE).lastFailure()).contains(new LaneFailure(reset, "connection reset"));

        bench.failDials();
        bench.send(heartbeat(1));
        bench.poster.outcome(0).failed(new IOException());
        bench.settle();
        assertThat(bench.status(Lane.PIPELINE).lastFailure().orElseThrow().reason())
                .startsWith("unexpected IOException at ");
    }

    // The peer is reported as unreachable once per outage, and then at most once per second while messages are being
    // lost.

    @Test
    void shouldReportUnreachableOnceWhenManyMessagesAreDropped() {
        bench.failDials();
        for (int i = 0; i < 1000; i++) {
            bench.peer.send(Envelope.of(heartbeat(i)));
        }
        bench.settle();

        assertThat(bench.raft.unreachable()).containsExactly(ID);
        assertThat(bench.metrics.count("unreachable")).isEqualTo(1);
    }

    @Test
    void shouldReportUnreachableOncePerSecondWhenPipelineOverflows() {
        bench.failDials();
        for (int i = 0; i < 68; i++) {
            bench.peer.send(Envelope.of(heartbeat(i)));
        }
        for (int millis = 0; millis < 2500; millis += 10) {
            bench.poster.outcome(millis / 10).delivered();
            bench.peer.send(Envelope.of(heartbeat(1)));
            bench.peer.send(Envelope.of(heartbeat(2)));
            bench.fixture.scheduler.advance(Duration.ofMillis(10));
        }
        bench.settle();

        assertThat(bench.raft.unreachable()).hasSize(3);
    }

    @Test
    void shouldReportUnreachableForEachFailureType() {
        bench.peer.dialFailed(
                StreamType.MESSAGE, PeerBench.URL, new PeerUnreachableException("connection refused"), false);
        bench.settle();
        assertThat(bench.raft.unreachable()).hasSize(1);

        bench.fixture.scheduler.advance(Duration.ofSeconds(1));
        OutboundStream stream = bench.attach(StreamType.MESSAGE, message);
        stream.close(new PeerUnreachableException("connection reset"));
        bench.settle();
        assertThat(bench.raft.unreachable()).hasSize(2);

        bench.fixture.scheduler.advance(Duration.ofSeconds(1));
        bench.peer.dialFailed(
                StreamType.MESSAGE, PeerBench.URL, new PeerUnreachableException("connection refused"), false);
        bench.settle();
        assertThat(bench.raft.unreachable()).hasSize(2);
        bench.send(heartbeat(1));
        bench.poster.outcome(0).failed(new IOException("connection refused"));
        bench.settle();
        assertThat(bench.raft.unreachable()).hasSize(3);
    }

    @Test
    void shouldReportSnapshotSuccessWhenDelivered() {
        bench.send(snapshot(1));
        bench.poster.outcome(0).delivered();

        assertSnapshots(SnapshotStatus.FINISH);
    }

    @Test
    void shouldReportSnapshotFailureWhenRejected() {
        bench.send(snapshot(1));
        bench.poster.outcome(0).rejected(new PeerUnreachableException("500"));

        assertSnapshots(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldReportSnapshotFailureWhenPostFails() {
        bench.send(snapshot(1));
        bench.poster.outcome(0).failed(new IOException("connection reset"));

        assertSnapshots(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldReportSnapshotFailureWhenPipelineIsFull() {
        bench.failDials();
        for (int i = 0; i < 68; i++) {
            bench.send(proposal(i));
        }
        bench.send(snapshot(1));

        assertSnapshots(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldReportFailureForEachDroppedSnapshot() {
        PeerBench small = new PeerBench(builder -> builder.maxMessageBytes(1 << 10), false);
        Message large = snapshot(1).toBuilder()
                .setSnapshot(snapshot(1).getSnapshot().toBuilder()
                        .setData(proposal(1, 2 << 10).getEntries(0).getData()))
                .build();

        small.send(large);
        small.peer.close();
        small.send(snapshot(2));
        small.send(snapshot(3));
        small.settle();

        assertThat(small.raft.snapshots())
                .containsExactly(
                        new SnapshotReport(ID, SnapshotStatus.FAILURE),
                        new SnapshotReport(ID, SnapshotStatus.FAILURE),
                        new SnapshotReport(ID, SnapshotStatus.FAILURE));
    }

    @Test
    void shouldReportQueuedAndInFlightSnapshotsOnceWhenClosed() {
        for (int i = 1; i <= 6; i++) {
            bench.send(snapshot(i));
        }

        bench.peer.close();
        bench.settle();
        assertThat(bench.raft.snapshots()).hasSize(3);
        for (int i = 0; i < 3; i++) {
            bench.poster.outcome(i).failed(new IOException("closed"));
        }
        bench.settle();

        assertThat(bench.raft.snapshots()).hasSize(6);
    }

    private void assertSnapshots(SnapshotStatus... statuses) {
        bench.settle();
        assertThat(bench.raft.snapshots()).extracting(SnapshotReport::status).containsExactly(statuses);
    }

    @Test
    void shouldRateLimitDropLogAndCountSuppressedLines() {
        PeerBench small = new PeerBench(builder -> builder.maxMessageBytes(1 << 20), false);
        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            for (int i = 0; i < 1000; i++) {
                small.peer.send(Envelope.of(proposal(i, 2 << 20)));
            }
            assertThat(lines.warnings()).hasSize(1);
            assertThat(lines.warnings().get(0))
                    .startsWith("dropped MsgProp of ")
                    .endsWith(" bytes to peer 2 (message lane): too_large; the size limit on member 1 is 1048576 bytes"
                            + " (--max-message-bytes, or maxMessageBytes in Java)");

            small.fixture.scheduler.advance(Duration.ofSeconds(5));
            small.peer.send(Envelope.of(proposal(1, 2 << 20)));

            assertThat(lines.warnings()).hasSize(2);
            assertThat(lines.warnings().get(1)).endsWith("in Java) (999 similar messages suppressed)");
        }
    }

    @Test
    void shouldAttributeDropsToIntendedLane() {
        PeerBench small = new PeerBench(builder -> builder.maxMessageBytes(1 << 20), false);
        small.send(app(2, 2 << 20), proposal(2, 2 << 20));
        small.peer.close();
        small.send(app(3), heartbeat(3), snapshot(3));

        Map<DropReason, Long> onStreams = Map.of(DropReason.TOO_LARGE, 1L, DropReason.CLOSED, 1L);
        assertThat(small.status(Lane.MSGAPP).dropped()).isEqualTo(onStreams);
        assertThat(small.status(Lane.MESSAGE).dropped()).isEqualTo(onStreams);
        assertThat(small.status(Lane.PIPELINE).dropped()).isEqualTo(Map.of(DropReason.CLOSED, 1L));
    }

    @Test
    void shouldDropSilentlyWhenClosed() {
        bench.attach(StreamType.MESSAGE, message.completeManually());
        bench.send(heartbeat(1), heartbeat(2));
        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            bench.peer.close();
            bench.send(heartbeat(3));
            bench.settle();

            assertThat(lines.warnings()).isEmpty();
        }
        assertThat(bench.status(Lane.MESSAGE).dropped()).containsExactly(entry(DropReason.CLOSED, 2L));
        assertThat(bench.status(Lane.MESSAGE).inDoubt()).isEqualTo(1);
        assertThat(bench.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldNotReportUnreachableWhenPostFailsAfterClose() {
        bench.failDials();
        bench.send(heartbeat(1), heartbeat(2));
        bench.peer.close();

        bench.poster.outcome(0).rejected(new PeerUnreachableException("500"));
        bench.poster.outcome(1).failed(new IOException("closed"));
        bench.settle();

        assertThat(bench.raft.unreachable()).isEmpty();
        assertThat(bench.peer.activeSince()).isEmpty();
    }

    @Test
    void shouldReportRemovalFromPostResponse() {
        bench.failDials();
        RemovedMemberException removed = new RemovedMemberException(MemberId.parse("2"), "member 1 was removed");
        bench.poster.endAtOnce(outcome -> outcome.rejected(removed));

        bench.send(heartbeat(1));
        bench.settle();

        assertThat(bench.raft.removals()).containsExactly(removed);
    }
}
