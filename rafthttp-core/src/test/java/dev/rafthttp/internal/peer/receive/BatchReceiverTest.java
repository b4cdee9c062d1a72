package dev.rafthttp.internal.peer.receive;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Batch.Position;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchReceiverTest {
    private static final ByteBuffer STREAM = PeerHarness.frames(heartbeat(1), heartbeat(2), heartbeat(3));
    private static final int FRAME = STREAM.remaining() / 3;

    private final PeerHarness harness = new PeerHarness();
    private BatchReceiver receiver = harness.peer
            .streams()
            .acceptBatches(
                    StreamType.MESSAGE,
                    PeerParts.attachment(harness.peer),
                    "one",
                    new RequestId("process", 2),
                    Extensions.NONE);

    /**
     * Posts a batch and returns a list that collects its outcomes. Each outcome is either a response with the number of
     * delivered messages, or a rejection reason.
     */
    private List<String> post(Batch batch) {
        List<String> outcomes = new ArrayList<>();
        receiver.receive(batch, new BatchReceiver.Responder() {
            @Override
            public void respond(Batch.Response response) {
                outcomes.add((response.isConsumed() ? "consumed " : "backpressure ")
                        + response.acknowledgement().delivered());
            }

            @Override
            public void reject(RejectionReason reason, String why) {
                outcomes.add(reason.name());
            }
        });
        harness.settle();
        return outcomes;
    }

    private List<String> post(int from, int to) {
        return post(new Batch(from, Position.MIDDLE, STREAM.slice(from, to - from)));
    }

    private List<String> last(int offset) {
        return post(new Batch(offset, Position.LAST, ByteBuffer.allocate(0)));
    }

    @Test
    void shouldDeliverExactlyOnceWhenBatchesRepeatOrOverlap() {
        assertThat(post(0, 3)).containsExactly("consumed 0");
        assertThat(post(3, FRAME + 1)).containsExactly("consumed 1");
        assertThat(post(3, FRAME + 1)).containsExactly("consumed 1");
        assertThat(post(0, 3)).containsExactly("consumed 1");
        assertThat(post(3, 3 * FRAME)).containsExactly("consumed 3");

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1", "MsgHeartbeat 2", "MsgHeartbeat 3");
    }

    @Test
    void shouldRejectBatchButKeepStreamWhenOffsetSkipsBytes() {
        assertThat(post(FRAME, 2 * FRAME)).containsExactly("OFFSET_MISMATCH");
        assertThat(last(1)).containsExactly("OFFSET_MISMATCH");

        assertThat(post(0, FRAME)).containsExactly("consumed 1");
        assertThat(last(0)).containsExactly("OFFSET_MISMATCH");
    }

    @Test
    void shouldRejectNewDataUnderBackpressure() {
        harness.raft.backpressure().holdWhen(message -> true);
        List<String> held = post(0, 2 * FRAME);
        harness.pass(499);
        assertThat(held).isEmpty();
        harness.pass(1);
        assertThat(held).containsExactly("backpressure 0");
        assertThat(post(2 * FRAME, 3 * FRAME)).containsExactly("OFFSET_MISMATCH");
        assertThat(last(2 * FRAME)).containsExactly("OFFSET_MISMATCH");

        List<String> poll = post(2 * FRAME, 2 * FRAME);
        assertThat(poll).isEmpty();
        harness.raft.backpressure().release();
        harness.pass(1000);

        assertThat(poll).containsExactly("consumed 2");
        assertThat(post(2 * FRAME, 3 * FRAME)).containsExactly("consumed 3");
    }

    @Test
    void shouldCompletePendingPostWhenBatchIsRetried() {
        harness.raft.backpressure().holdWhen(message -> true);
        List<String> abandoned = post(0, FRAME);

        List<String> repeated = post(0, FRAME);
        harness.raft.backpressure().release();
        harness.settle();

        assertThat(abandoned).containsExactly("backpressure 0");
        assertThat(repeated).containsExactly("consumed 1");
    }

    @Test
    void shouldAcceptOnlyRetriesAfterLastBatch() {
        post(0, FRAME);

        assertThat(last(FRAME)).containsExactly("consumed 1");

        assertThat(harness.peer.streams().isReceiving(StreamType.MESSAGE)).isFalse();
        assertThat(last(FRAME)).containsExactly("consumed 1");
        assertThat(post(FRAME, 2 * FRAME)).containsExactly("UNKNOWN_STREAM");
        assertThat(harness.metrics.count("corrupt", Lane.MESSAGE)).isZero();
    }

    @Test
    void shouldRejectLastBatchWhenFrameIsIncomplete() {
        post(0, FRAME - 1);

        assertThat(last(FRAME - 1)).containsExactly("UNKNOWN_STREAM");
        assertThat(harness.metrics.count("corrupt", Lane.MESSAGE)).isOne();
    }

    @Test
    void shouldCloseStreamWhenFrameIsInvalid() {
        assertThat(post(new Batch(0, Position.MIDDLE, ByteBuffer.allocate(8).putLong(0, -1))))
                .containsExactly("UNKNOWN_STREAM");

        assertThat(harness.peer.streams().isReceiving(StreamType.MESSAGE)).isFalse();
    }

    @Test
    void shouldRejectPendingAndLaterPostsWhenStreamIsReplaced() {
        harness.raft.backpressure().holdWhen(message -> true);
        List<String> held = post(0, 2 * FRAME);

        BatchReceiver newer = harness.peer
                .streams()
                .acceptBatches(
                        StreamType.MESSAGE,
                        PeerParts.attachment(harness.peer),
                        "two",
                        new RequestId("process", 3),
                        Extensions.NONE);
        harness.raft.backpressure().release();
        harness.pass(1000);

        assertThat(held).containsExactly("UNKNOWN_STREAM");
        assertThat(last(2 * FRAME)).containsExactly("UNKNOWN_STREAM");
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1");
        assertThat(harness.peer.streams().batches(StreamType.MESSAGE, "one")).isEmpty();
        assertThat(harness.peer.streams().batches(StreamType.MESSAGE, "two")).contains(newer);
    }

    @Test
    void shouldCloseStreamWhenIdleTimeoutExpires() {
        harness.peer.start();
        post(0, FRAME);

        harness.pass(1600);

        assertThat(post(FRAME, 2 * FRAME)).containsExactly("UNKNOWN_STREAM");
    }

    @Test
    void shouldKeepStreamWhenStaleDialsArrive() {
        RequestId earlier = new RequestId("process", 1);
        List<Throwable> closed = new ArrayList<>();

        harness.peer
                .streams()
                .accept(
                        StreamType.MESSAGE,
                        PeerParts.attachment(harness.peer),
                        new ScriptedInbound(closed::add),
                        PeerHarness.MAX_SILENCE,
                        earlier,
                        Extensions.NONE);
        BatchReceiver late = harness.peer
                .streams()
                .acceptBatches(
                        StreamType.MESSAGE, PeerParts.attachment(harness.peer), "late", earlier, Extensions.NONE);

        assertThat(closed).hasSize(1);
        assertThat(late.isClosed()).isTrue();
        assertThat(harness.peer.streams().batches(StreamType.MESSAGE, "one")).containsSame(receiver);
        assertThat(post(0, FRAME)).containsExactly("consumed 1");
    }

    @Test
    void shouldReplaceStreamWhenRestartedPeerUsesLowerDialNumber() {
        harness.peer
                .streams()
                .acceptBatches(
                        StreamType.MESSAGE,
                        PeerParts.attachment(harness.peer),
                        "new",
                        new RequestId("restarted", 1),
                        Extensions.NONE);

        assertThat(receiver.isClosed()).isTrue();
    }

    @Test
    void shouldRejectBatchWhenStreamWasClosedWhileBeingAccepted() {
        receiver = new BatchReceiver(harness.fixture.environment(config -> config), Extensions.NONE, stream -> {
            InboundLane lane = PeerParts.inbound(harness.peer, StreamType.MESSAGE);
            StreamReceiver accepted = lane.accept(
                    PeerParts.attachment(harness.peer), stream, Duration.ofSeconds(5), null, Extensions.NONE);
            accepted.close(new IOException("the node has detached"));
            harness.settle();
            return accepted;
        });

        assertThat(post(0, FRAME)).containsExactly("UNKNOWN_STREAM");
    }
}
