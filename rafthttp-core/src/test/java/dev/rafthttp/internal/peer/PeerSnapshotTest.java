package dev.rafthttp.internal.peer;

import static dev.rafthttp.internal.peer.PeerHarness.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.send.SnapshotDelivery;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the Raft callbacks and metrics that result from snapshot transfers. */
class PeerSnapshotTest {
    private static final SnapshotReport FINISH = new SnapshotReport(ID, SnapshotStatus.FINISH);
    private static final SnapshotReport FAILURE = new SnapshotReport(ID, SnapshotStatus.FAILURE);
    private static final Message SNAPSHOT = TestMessages.snapshot(7);
    private static final PeerException RESET = PeerException.unreachable("connection reset");

    private final PeerHarness harness = new PeerHarness(builder -> builder.maxMessageBytes(1 << 10), false);

    @Test
    void shouldReportSuccessOnceWhenDelivered() {
        SnapshotDelivery delivery = begin(SNAPSHOT, 0);
        delivery.wrote(1000);
        delivery.wrote(24);
        assertThat(harness.raft.snapshots()).isEmpty();

        delivery.delivered();
        delivery.delivered();
        delivery.failed(RESET);
        harness.settle();

        assertThat(delivery.url()).isEqualTo(PeerHarness.URL);
        assertThat(harness.raft.snapshots()).containsExactly(FINISH);
        assertThat(harness.raft.unreachable()).isEmpty();
        assertThat(harness.peer.activeSince()).isPresent();
        assertThat(harness.metrics.count("snapshotBytes", Direction.OUTBOUND)).isEqualTo(1024);
        assertThat(harness.metrics.count("snapshotFailures", Direction.OUTBOUND))
                .isZero();
    }

    @Test
    void shouldFailGroupSnapshotsWhileTooManyAreUnacknowledged() {
        long memoryBytes = 1 << 20;
        long limit = new MemoryBudget(memoryBytes).maxTrackedGroups();
        PeerHarness small = new PeerHarness(
                builder -> builder.groups(true).maxMessageBytes(1 << 10).queue(4096, memoryBytes), false);
        Extensions groups = new Extensions(true, false, true, false, Optional.empty(), Optional.empty());
        small.peer.streams().attach(StreamType.MSGAPP, new ScriptedSink().completeAtOnce(), groups, null);
        small.settle();

        for (long group = 1; group <= limit + 2; group++) {
            small.peer.send(new Envelope(ID, group, SNAPSHOT));
            small.settle();
        }
        small.pass(10);

        assertThat(small.status(Lane.MSGAPP).sent()).isEqualTo(limit);
        assertThat(small.status(Lane.MSGAPP).dropped()).isEqualTo(Map.of(DropReason.QUEUE_FULL, 2L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFailResultOfGroupSnapshotWhetherQueuedOrWritten(boolean isWritten) {
        PeerHarness grouped = new PeerHarness(builder -> builder.groups(true), false);
        if (isWritten) {
            Extensions groups = new Extensions(true, false, true, false, Optional.empty(), Optional.empty());
            grouped.peer.streams().attach(StreamType.MSGAPP, new ScriptedSink().completeAtOnce(), groups, null);
        }
        SnapshotResult result = new SnapshotResult(progress -> {}, new CompletableFuture<>());
        grouped.peer.send(new Envelope(ID, 7, SNAPSHOT), result);
        grouped.settle();
        grouped.pass(10);
        assertThat(grouped.status(Lane.MSGAPP).sent()).isEqualTo(isWritten ? 1 : 0);
        assertThat(result.outcome()).isNotDone();

        grouped.peer.close();
        grouped.settle();

        assertThat(failureOf(result)).matches(FailureReason.CANCELED::matches);
    }

    @ParameterizedTest
    @CsvSource({
        "STREAM_LOST, UNREACHABLE",
        "UNREACHABLE, UNREACHABLE",
        "CLOSED, CANCELED",
        "QUEUE_FULL, CANNOT_SEND",
        "GROUPS_UNSUPPORTED, CANNOT_SEND"
    })
    void shouldFailDroppedSnapshotWithItsReason(DropReason drop, FailureReason expected) {
        assertThat(failureOfDrop(drop)).matches(expected::matches).hasMessage(drop.label());
    }

    @Test
    void shouldFailDroppedSnapshotWithExceptionOfItsLimit() {
        assertThat(failureOfDrop(DropReason.TOO_LARGE)).isInstanceOf(FrameTooLargeException.class);
        assertThat(failureOfDrop(DropReason.MEMORY_LIMIT)).isInstanceOf(MemoryLimitException.class);
    }

    private Throwable failureOfDrop(DropReason reason) {
        SnapshotResult result = new SnapshotResult(progress -> {}, new CompletableFuture<>());
        var drop = new PeerEvent.Dropped(Direction.OUTBOUND, Lane.PIPELINE, Envelope.of(SNAPSHOT), reason, "");
        harness.peer.events().dropped(drop, result);
        return failureOf(result);
    }

    private static Throwable failureOf(SnapshotResult result) {
        assertThat(result.outcome()).isCompletedExceptionally();
        return result.outcome().handle((done, failure) -> failure).join();
    }

    @Test
    void shouldChangeUrlOnlyWhenPeerCausedFailure() {
        URI other = URI.create("http://other:2380");
        harness.peer.urls().update(List.of(PeerHarness.URL, other));

        for (FailureReason local : List.of(FailureReason.CANCELED, FailureReason.CANNOT_SEND)) {
            begin(SNAPSHOT, 0).failed(new PeerException(local, "local failure"));
            assertThat(harness.peer.urls().pick()).isEqualTo(PeerHarness.URL);
        }

        begin(SNAPSHOT, 0).failed(RESET);
        assertThat(harness.peer.urls().pick()).isEqualTo(other);
    }

    @Test
    void shouldCountEveryOutcomeOnPipelineLane() {
        PeerException rejection = PeerException.unreachable("disk full");
        SnapshotDelivery delivered = begin(SNAPSHOT, 0);
        delivered.begun();
        delivered.begun();
        delivered.delivered();
        SnapshotDelivery rejected = begin(SNAPSHOT, 0);
        rejected.begun();
        rejected.rejected(rejection);
        SnapshotDelivery broken = begin(SNAPSHOT, 0);
        broken.begun();
        broken.failed(RESET);
        begin(SNAPSHOT, 0).failed(RESET);
        harness.settle();

        LaneStatus pipeline = harness.status(Lane.PIPELINE);
        assertThat(pipeline.sent()).isEqualTo(3);
        assertThat(pipeline.delivered()).isEqualTo(1);
        assertThat(pipeline.inDoubt()).isEqualTo(1);
        assertThat(pipeline.dropped()).isEqualTo(Map.of(DropReason.REJECTED, 1L, DropReason.UNREACHABLE, 1L));
        assertThat(harness.metrics.count("sent", Lane.PIPELINE, MessageType.MsgSnap))
                .isEqualTo(3);
        assertThat(harness.metrics.count("inDoubt", Lane.PIPELINE)).isEqualTo(1);
        assertThat(harness.raft.snapshots()).containsExactly(FINISH, FAILURE, FAILURE, FAILURE);
    }

    @Test
    void shouldReportFailureAndUnreachableOnceWhenTransferFails() {
        SnapshotDelivery delivery = begin(SNAPSHOT, 0);

        delivery.failed(RESET);
        delivery.failed(RESET);
        delivery.delivered();
        harness.settle();

        assertThat(harness.raft.snapshots()).containsExactly(FAILURE);
        assertThat(harness.raft.unreachable()).containsExactly(ID);
        assertThat(harness.raft.removals()).isEmpty();
        assertThat(harness.metrics.count("snapshotBytes", Direction.OUTBOUND)).isZero();
        assertThat(harness.metrics.count("snapshotFailures", Direction.OUTBOUND))
                .isEqualTo(1);
    }

    @Test
    void shouldReportRemovalFromSnapshotResponse() {
        RemovedMemberException removed = new RemovedMemberException(MemberId.parse("2"), "removed");

        begin(SNAPSHOT, 0).rejected(removed);
        harness.settle();

        assertThat(harness.raft.removals()).containsExactly(removed);
        assertThat(harness.raft.snapshots()).containsExactly(FAILURE);
    }

    @Test
    void shouldReportFailureWhenPeerIsRemoved() {
        harness.peer.close();

        assertThatThrownBy(() -> begin(SNAPSHOT, 0))
                .matches(FailureReason.CANCELED::matches)
                .hasMessage("cannot send snapshot to peer 2: it has been removed or closed");

        assertDropped(DropReason.CLOSED);
    }

    @Test
    void shouldReportFailureWhenMessageExceedsLimit() {
        Message large = SNAPSHOT.toBuilder()
                .setContext(ByteString.copyFrom(new byte[1 << 10]))
                .build();

        assertThatThrownBy(() -> begin(large, 0))
                .isInstanceOf(FrameTooLargeException.class)
                .hasMessage("cannot send snapshot to peer 2: message of " + large.getSerializedSize()
                        + " bytes (excluding data) exceeds the limit of 1024 bytes");

        assertDropped(DropReason.TOO_LARGE);
    }

    @Test
    void shouldReportFailureWhenTooManySnapshotsAreInFlight() {
        begin(SNAPSHOT, SnapshotLimits.MAX_PER_GROUP - 1);

        assertThatThrownBy(() -> begin(SNAPSHOT, SnapshotLimits.MAX_PER_GROUP))
                .matches(FailureReason.CANNOT_SEND::matches)
                .hasMessage("cannot send snapshot to peer 2: limit of 8 concurrent snapshots reached");

        assertDropped(DropReason.QUEUE_FULL);
    }

    private SnapshotDelivery begin(Message message, int inGroup) {
        return SnapshotDelivery.begin(harness.peer, new Envelope(ID, 0, message), SnapshotResult.NONE, inGroup, 0);
    }

    private void assertDropped(DropReason reason) {
        harness.settle();
        assertThat(harness.raft.snapshots()).containsExactly(FAILURE);
        assertThat(harness.status(Lane.PIPELINE).dropped()).isEqualTo(Map.of(reason, 1L));
        assertThat(harness.metrics.count("dropped", Lane.PIPELINE, MessageType.MsgSnap, reason))
                .isEqualTo(1);
    }

    @Test
    void shouldReportFailureOnceWhenTransferFailsAfterRemoval() {
        SnapshotDelivery delivery = begin(SNAPSHOT, 0);
        harness.peer.close();

        delivery.failed(RESET);
        harness.settle();

        assertThat(harness.raft.snapshots()).containsExactly(FAILURE);
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldCountInboundSnapshots() {
        harness.peer.posts().countReceived(Envelope.of(SNAPSHOT));
        receive(5000, Optional.empty());
        harness.peer.posts().countReceived(Envelope.of(SNAPSHOT));
        receive(100, Optional.of("disk full"));

        assertThat(harness.peer.status().received()).isEqualTo(2);
        assertThat(harness.metrics.count("snapshotBytes", Direction.INBOUND)).isEqualTo(5000);
        assertThat(harness.metrics.count("snapshotFailures", Direction.INBOUND)).isEqualTo(1);
    }

    private void receive(long bytes, Optional<String> failure) {
        var meter = harness.peer.stats().newSnapshotMeter(Direction.INBOUND, 0, 1, 1);
        meter.add(bytes);
        meter.end(failure);
    }
}
