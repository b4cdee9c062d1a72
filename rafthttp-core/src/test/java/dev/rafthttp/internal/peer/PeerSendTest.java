package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.fixture.TestMessages.snapshot;
import static dev.rafthttp.internal.peer.PeerHarness.ID;
import static dev.rafthttp.internal.peer.PeerHarness.writtenTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests lane selection and drops for outbound messages. */
class PeerSendTest {
    private final PeerHarness harness = new PeerHarness();
    /** Posts all messages until a stream is attached. */
    private final PeerHarness etcd = new PeerHarness(builder -> builder, Dialect.ETCD, false);

    private final ScriptedSink msgApp = new ScriptedSink();
    private final ScriptedSink message = new ScriptedSink();

    @Test
    void shouldCountCompactAndFullFramesAcrossStreams() {
        harness.attach(StreamType.MSGAPP, msgApp);
        LongStream.of(1, 2, 3, 9).forEach(index -> harness.send(app(index)));
        harness.settle();
        harness.attach(StreamType.MSGAPP, new ScriptedSink());
        LongStream.of(10, 11).forEach(index -> harness.send(app(index)));
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).encoding())
                .extracting(Encoding::compactFrames, Encoding::fullFrames)
                .containsExactly(3L, 3L);
    }

    @Test
    @Timeout(20)
    void shouldNeitherBlockNorThrowWhenAllLanesAreStalled() {
        harness.attach(StreamType.MSGAPP, msgApp.completeManually());
        harness.attach(StreamType.MESSAGE, message.completeManually());

        for (int i = 0; i < 10_000; i++) {
            harness.peer.send(Envelope.of(app(i)));
            harness.peer.send(Envelope.of(heartbeat(i)));
            harness.peer.send(Envelope.of(proposal(i)));
            harness.peer.send(Envelope.of(snapshot(i)));
        }

        long queued = 0;
        long dropped = 0;
        long sent = 0;
        for (LaneStatus lane : harness.peer.status().lanes().values()) {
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
        harness.attach(StreamType.MSGAPP, msgApp);
        harness.attach(StreamType.MESSAGE, message);

        harness.send(app(1), heartbeat(1), proposal(1));

        assertThat(writtenTo(message)).containsExactly("MsgHeartbeat 1", "MsgProp 1");
        assertThat(harness.status(Lane.MSGAPP).sent()).isEqualTo(1);
        assertThat(harness.status(Lane.MESSAGE).sent()).isEqualTo(2);
        assertThat(harness.posted()).isEmpty();
    }

    @Test
    void shouldAlwaysSendMsgSnapOverPipeline() {
        harness.attach(StreamType.MSGAPP, msgApp);
        harness.attach(StreamType.MESSAGE, message);

        harness.send(snapshot(7));

        assertThat(harness.posted()).containsExactly("MsgSnap 7");
    }

    @Test
    void shouldFallBackToMessageLaneInEtcdDialectUnlessMsgAppIsLarge() {
        etcd.attach(StreamType.MESSAGE, message);

        etcd.send(app(1, 60 << 10), app(2, 1 << 20), heartbeat(1));

        assertThat(writtenTo(message)).containsExactly("MsgApp 1", "MsgHeartbeat 1");
        assertThat(etcd.posted()).containsExactly("MsgApp 2");
    }

    @Test
    void shouldPostEverythingInEtcdDialectWhenBothLanesAreDetached() {
        etcd.send(app(1), heartbeat(1), proposal(1));

        assertThat(etcd.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 1", "MsgProp 1");
    }

    @Test
    void shouldDropAndReportMessagesAfterFailedDialUntilStreamOpens() {
        harness.failDials();
        harness.attach(StreamType.MESSAGE, message);

        harness.send(app(1), heartbeat(1));
        harness.attach(StreamType.MSGAPP, msgApp);
        harness.send(app(2));
        harness.settle();

        assertThat(harness.posted()).isEmpty();
        assertThat(writtenTo(message)).containsExactly("MsgHeartbeat 1");
        assertThat(harness.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.UNREACHABLE, 1L));
        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
        assertThat(harness.raft.unreachable()).containsExactly(ID);
    }

    @Test
    void shouldPostMsgSnapAfterFailedDial() {
        harness.failDials();

        harness.send(snapshot(1));

        assertThat(harness.posted()).containsExactly("MsgSnap 1");
    }

    @Test
    void shouldEndWatchWhenLaneIsDetachedOrAttachedAgain() {
        BooleanSupplier whileDialing = harness.peer.watchQueue(Envelope.of(app(1)));
        harness.failDials();
        BooleanSupplier whileDetached = harness.peer.watchQueue(Envelope.of(app(2)));
        harness.failDials();

        assertThat(whileDialing.getAsBoolean()).isFalse();
        assertThat(whileDetached.getAsBoolean()).isTrue();

        harness.attach(StreamType.MSGAPP, msgApp);

        assertThat(whileDetached.getAsBoolean()).isFalse();
    }

    @Test
    void shouldQueueMessagesWhileDialing() {
        harness.send(app(1), heartbeat(1));
        assertThat(harness.posted()).isEmpty();

        harness.attach(StreamType.MESSAGE, message);

        assertThat(writtenTo(message)).containsExactly("MsgHeartbeat 1");
        assertThat(harness.status(Lane.MSGAPP).queuedMessages()).isEqualTo(1);
    }

    @Test
    void shouldSendHeartbeatsBeforeBulkMessages() {
        harness.attach(StreamType.MESSAGE, message.completeManually());
        harness.send(heartbeat(0), proposal(1), proposal(2), proposal(3), heartbeat(4), heartbeat(5));

        message.completeAtOnce().succeed();
        harness.settle();

        assertThat(writtenTo(message))
                .containsExactly(
                        "MsgHeartbeat 0", "MsgHeartbeat 4", "MsgHeartbeat 5", "MsgProp 1", "MsgProp 2", "MsgProp 3");
    }

    @Test
    void shouldAcceptHeartbeatsWhenProposalsFillQueue() {
        harness.attach(StreamType.MESSAGE, message.completeManually());
        for (int i = 0; i < 5000; i++) {
            harness.peer.send(Envelope.of(proposal(i)));
        }

        harness.send(heartbeat(1));

        assertThat(harness.status(Lane.MESSAGE).dropped()).containsOnlyKeys(DropReason.QUEUE_FULL);
        assertThat(harness.metrics.count("dropped", Lane.MESSAGE, MessageType.MsgProp, DropReason.QUEUE_FULL))
                .isPositive();
        assertThat(harness.metrics.count("dropped", Lane.MESSAGE, MessageType.MsgHeartbeat, DropReason.QUEUE_FULL))
                .isZero();
    }

    @Test
    void shouldDropMessagesWhenQueueIsFull() {
        harness.attach(StreamType.MSGAPP, msgApp.completeManually());
        harness.send(app(0));
        for (int i = 1; i <= 5000; i++) {
            harness.peer.send(Envelope.of(app(i)));
        }

        assertThat(harness.status(Lane.MSGAPP).queuedMessages()).isEqualTo(4096);
        assertThat(harness.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.QUEUE_FULL, 904L));
        assertThat(harness.metrics.count("dropped", Lane.MSGAPP, MessageType.MsgApp, DropReason.QUEUE_FULL))
                .isEqualTo(904);
    }

    @Test
    void shouldDropMessagesWhenMemoryBudgetIsExhausted() {
        PeerHarness small = new PeerHarness(builder -> builder.queue(4096, 8 << 20), false);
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
        for (int i = 0; i < 100; i++) {
            etcd.peer.send(Envelope.of(heartbeat(i)));
        }

        assertThat(etcd.status(Lane.PIPELINE).sent()).isEqualTo(4);
        assertThat(etcd.status(Lane.PIPELINE).queuedMessages()).isEqualTo(64);
        assertThat(etcd.status(Lane.PIPELINE).dropped()).containsExactly(entry(DropReason.QUEUE_FULL, 32L));
    }

    @Test
    void shouldApplyPeerSizeLimitToPosts() {
        etcd.peer.streams().limitsAnnounced(new StreamLimits(1 << 10, 16));

        etcd.send(proposal(1, 2 << 10), proposal(2, 500));

        assertThat(etcd.status(Lane.PIPELINE).sent()).isOne();
        assertThat(etcd.status(Lane.PIPELINE).dropped()).containsExactly(entry(DropReason.TOO_LARGE, 1L));
    }

    @Test
    void shouldDropQueuedMessagesWhenDialFails() {
        harness.send(heartbeat(1), heartbeat(2));

        PeerParts.dialFailed(
                harness.peer,
                StreamType.MESSAGE,
                PeerHarness.URL,
                PeerException.unreachable("connection refused"),
                false);
        harness.settle();

        assertThat(harness.status(Lane.MESSAGE).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 2L));
        assertThat(harness.raft.unreachable()).containsExactly(ID);
    }

    @Test
    void shouldRecordLastFailurePerLane() {
        assertThat(harness.status(Lane.MESSAGE).lastFailure()).isEmpty();

        PeerParts.dialFailed(
                harness.peer,
                StreamType.MESSAGE,
                PeerHarness.URL,
                PeerException.unreachable("connection refused"),
                false);
        Instant dialFailedAt = harness.fixture.scheduler.now();
        assertThat(harness.status(Lane.MESSAGE).lastFailure())
                .contains(new LaneFailure(dialFailedAt, "connection refused"));
        assertThat(harness.status(Lane.MSGAPP).lastFailure()).isEmpty();

        OutboundStream stream = harness.attach(StreamType.MESSAGE, message);
        harness.fixture.scheduler.advance(Duration.ofSeconds(1));
        Instant reset = harness.fixture.scheduler.now();
        stream.close(PeerException.unreachable("connection reset"));
        harness.settle();
        assertThat(harness.status(Lane.MESSAGE).lastFailure()).contains(new LaneFailure(reset, "connection reset"));

        harness.send(snapshot(1));
        harness.poster.outcome(0).failed(new IOException());
        harness.settle();
        assertThat(harness.status(Lane.PIPELINE).lastFailure().orElseThrow().reason())
                .startsWith("unexpected IOException at ");
    }

    // The peer is reported as unreachable once per outage, and then at most once per second while messages are being
    // lost.

    @Test
    void shouldReportUnreachableOnceWhenManyMessagesAreDropped() {
        harness.failDials();
        for (int i = 0; i < 1000; i++) {
            harness.peer.send(Envelope.of(heartbeat(i)));
        }
        harness.settle();

        assertThat(harness.raft.unreachable()).containsExactly(ID);
        assertThat(harness.metrics.count("unreachable")).isEqualTo(1);
    }

    @Test
    void shouldReportUnreachableOncePerSecondWhenPipelineOverflows() {
        for (int i = 0; i < 68; i++) {
            etcd.peer.send(Envelope.of(heartbeat(i)));
        }
        for (int millis = 0; millis < 2500; millis += 10) {
            etcd.poster.outcome(millis / 10).delivered();
            etcd.peer.send(Envelope.of(heartbeat(1)));
            etcd.peer.send(Envelope.of(heartbeat(2)));
            etcd.fixture.scheduler.advance(Duration.ofMillis(10));
            etcd.settle();
        }

        assertThat(etcd.raft.unreachable()).hasSize(3);
    }

    @Test
    void shouldReportUnreachableForEachFailureType() {
        PeerParts.dialFailed(
                harness.peer,
                StreamType.MESSAGE,
                PeerHarness.URL,
                PeerException.unreachable("connection refused"),
                false);
        harness.settle();
        assertThat(harness.raft.unreachable()).hasSize(1);

        harness.fixture.scheduler.advance(Duration.ofSeconds(1));
        OutboundStream stream = harness.attach(StreamType.MESSAGE, message);
        stream.close(PeerException.unreachable("connection reset"));
        harness.settle();
        assertThat(harness.raft.unreachable()).hasSize(2);

        harness.fixture.scheduler.advance(Duration.ofSeconds(1));
        PeerParts.dialFailed(
                harness.peer,
                StreamType.MESSAGE,
                PeerHarness.URL,
                PeerException.unreachable("connection refused"),
                false);
        harness.settle();
        assertThat(harness.raft.unreachable()).hasSize(2);
        harness.send(heartbeat(1));
        harness.settle();
        assertThat(harness.raft.unreachable()).hasSize(3);
    }

    @Test
    void shouldReportSnapshotSuccessWhenDelivered() {
        harness.send(snapshot(1));
        harness.poster.outcome(0).delivered();

        assertSnapshots(SnapshotStatus.FINISH);
    }

    @Test
    void shouldReportSnapshotFailureWhenRejected() {
        harness.send(snapshot(1));
        harness.poster.outcome(0).rejected(PeerException.unreachable("500"));

        assertSnapshots(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldReportSnapshotFailureWhenPostFails() {
        harness.send(snapshot(1));
        harness.poster.outcome(0).failed(new IOException("connection reset"));

        assertSnapshots(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldReportSnapshotFailureWhenPipelineIsFull() {
        for (int i = 0; i < 67; i++) {
            harness.send(snapshot(i));
        }
        harness.send(snapshot(1));

        assertSnapshots(SnapshotStatus.FAILURE);
    }

    @Test
    void shouldReportFailureForEachDroppedSnapshot() {
        PeerHarness small = new PeerHarness(builder -> builder.maxMessageBytes(1 << 10), false);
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
            harness.send(snapshot(i));
        }

        harness.peer.close();
        harness.settle();
        assertThat(harness.raft.snapshots()).hasSize(3);
        for (int i = 0; i < 3; i++) {
            harness.poster.outcome(i).failed(new IOException("closed"));
        }
        harness.settle();

        assertThat(harness.raft.snapshots()).hasSize(6);
    }

    private void assertSnapshots(SnapshotStatus... statuses) {
        harness.settle();
        assertThat(harness.raft.snapshots()).extracting(SnapshotReport::status).containsExactly(statuses);
    }

    @Test
    void shouldRateLimitDropLogAndCountSuppressedLines() {
        PeerHarness small = new PeerHarness(builder -> builder.maxMessageBytes(1 << 20), false);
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
        PeerHarness small = new PeerHarness(builder -> builder.maxMessageBytes(1 << 20), false);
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
        harness.attach(StreamType.MESSAGE, message.completeManually());
        harness.send(heartbeat(1), heartbeat(2));
        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            harness.peer.close();
            harness.send(heartbeat(3));
            harness.settle();

            assertThat(lines.warnings()).isEmpty();
        }
        assertThat(harness.status(Lane.MESSAGE).dropped()).containsExactly(entry(DropReason.CLOSED, 2L));
        assertThat(harness.status(Lane.MESSAGE).inDoubt()).isEqualTo(1);
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldNotReportUnreachableWhenPostFailsAfterClose() {
        etcd.send(heartbeat(1), heartbeat(2));
        etcd.peer.close();

        etcd.poster.outcome(0).rejected(PeerException.unreachable("500"));
        etcd.poster.outcome(1).failed(new IOException("closed"));
        etcd.settle();

        assertThat(etcd.raft.unreachable()).isEmpty();
        assertThat(etcd.peer.activeSince()).isEmpty();
    }

    @Test
    void shouldReportRemovalFromPostResponse() {
        RemovedMemberException removed = new RemovedMemberException(MemberId.parse("2"), "member 1 was removed");
        etcd.poster.endAtOnce(outcome -> outcome.rejected(removed));

        etcd.send(heartbeat(1));
        etcd.settle();

        assertThat(etcd.raft.removals()).containsExactly(removed);
    }
}
