package dev.rafthttp.internal.peer.receive;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.fromPeer;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.internal.peer.PeerHarness.frames;
import static dev.rafthttp.internal.peer.PeerHarness.msgAppFrames;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests reading an inbound stream, including backpressure and stream replacement. */
class StreamReceiverTest {
    private final PeerHarness harness = new PeerHarness();

    @Test
    void shouldPauseReadingUnderBackpressure() {
        holdRaftOn("MsgHeartbeat 2");
        TestReader reader = new TestReader(harness, StreamType.MESSAGE);

        reader.read(frames(heartbeat(1), heartbeat(2), heartbeat(3)));
        assertThat(reader.isWaiting()).isTrue();
        assertThat(reader.receiver().delivered()).isEqualTo(1);
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1");
        harness.raft.backpressure().release();

        assertThat(reader.isWaiting()).isFalse();
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1", "MsgHeartbeat 2", "MsgHeartbeat 3");
        assertThat(reader.receiver().delivered()).isEqualTo(3);
    }

    @Test
    void shouldNotConsumeInputUnderBackpressure() {
        holdRaftOn("MsgHeartbeat 1");
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        ByteBuffer frames = frames(heartbeat(1), heartbeat(2));

        assertThat(receiver.receive(frames)).isFalse();
        int left = frames.remaining();
        assertThat(receiver.receive(frames)).isFalse();

        assertThat(left).isEqualTo(frames(heartbeat(2)).remaining());
        assertThat(frames.remaining()).isEqualTo(left);
        assertThat(harness.processed()).isEmpty();
    }

    @Test
    void shouldResumeWhenBackpressureEndsImmediately() {
        harness.raft.backpressure().holdWhen(message -> true);
        TestReader reader = new TestReader(harness, StreamType.MESSAGE);
        harness.raft.onProcess(message -> {
            harness.raft.onProcess(each -> {});
            harness.fixture.executor.execute(harness.raft.backpressure()::release);
        });

        reader.read(frames(heartbeat(1), heartbeat(2)));
        harness.settle();

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1", "MsgHeartbeat 2");
        assertThat(reader.isWaiting()).isFalse();
    }

    @Test
    void shouldContinueReadingWhenCallbackFailsAsynchronously() {
        holdRaftOn("MsgHeartbeat 1");
        TestReader reader = new TestReader(harness, StreamType.MESSAGE);
        reader.read(frames(heartbeat(1), heartbeat(2)));

        harness.raft.backpressure().fail(new IllegalStateException("full"));

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 2");
        assertThat(reader.failure()).isNull();
        assertThat(harness.metrics.count("processFailed", Lane.MESSAGE, MessageType.MsgHeartbeat))
                .isEqualTo(1);
    }

    @Test
    @ExpectedErrors("InternalError: broken Raft")
    void shouldCloseStreamWhenCallbackFailsWithError() {
        holdRaftOn("MsgHeartbeat 1");
        TestReader reader = new TestReader(harness, StreamType.MESSAGE);
        reader.read(frames(heartbeat(1), heartbeat(2)));
        Error broken = new InternalError("broken Raft");

        harness.raft.backpressure().fail(broken);

        assertThat(reader.closeCause()).isSameAs(broken);
        assertThat(reader.failure()).hasMessage("the stream has been closed");
        TestReader next = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(3)));
        assertThat(next.isWaiting()).isFalse();
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 3");
    }

    @Test
    void shouldCloseStreamWhenIdleTimeoutExpires() {
        List<String> closed = new ArrayList<>();
        harness.peer.start();
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE, cause -> closed.add(cause.getMessage()));

        advance(PeerHarness.MAX_SILENCE.minusMillis(500));
        receiver.receive(frames(heartbeat(1)));
        advance(PeerHarness.MAX_SILENCE.minusMillis(500));
        assertThat(closed).isEmpty();
        advance(Duration.ofMillis(500));

        assertThat(closed).containsExactly("no data for 3000 ms");
    }

    @Test
    void shouldSuspendIdleTimeoutUnderBackpressure() {
        holdRaftOn("MsgHeartbeat 1");
        harness.peer.start();
        TestReader reader = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(1)));

        advance(PeerHarness.MAX_SILENCE.multipliedBy(10));
        assertThat(reader.closeCause()).isNull();
        harness.raft.backpressure().release();
        advance(PeerHarness.MAX_SILENCE);

        assertThat(reader.closeCause()).hasMessage("no data for 3000 ms");
    }

    /** Advances the clock in steps shorter than the peer's tick interval. */
    private void advance(Duration time) {
        for (long left = time.toMillis(); left > 0; left -= 50) {
            harness.fixture.scheduler.advance(Duration.ofMillis(50));
        }
    }

    @Test
    void shouldDeliverOnOtherLaneWhenOneLaneIsBlocked() {
        holdRaftOn("MsgApp 1");
        TestReader msgApps = new TestReader(harness, StreamType.MSGAPP).read(msgAppFrames(app(1)));

        new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(1)));

        assertThat(msgApps.isWaiting()).isTrue();
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1");
    }

    @Test
    void shouldNotBlockStreamWhenProposalIsPending() {
        holdRaftOn("MsgProp 1");
        TestReader reader = new TestReader(harness, StreamType.MESSAGE);

        reader.read(frames(proposal(1), proposal(2)));
        reader.read(frames(heartbeat(1), proposal(3), heartbeat(2)));

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1", "MsgHeartbeat 2");
        harness.raft.backpressure().release();
        harness.settle();
        assertThat(harness.processed())
                .containsExactly("MsgHeartbeat 1", "MsgHeartbeat 2", "MsgProp 1", "MsgProp 2", "MsgProp 3");
    }

    @Test
    void shouldPreserveOrderWhenStreamIsReplacedUnderBackpressure() {
        holdRaftOn("MsgHeartbeat 1");
        TestReader older = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(1), heartbeat(2)));

        TestReader newer = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(3)));
        assertThat(newer.isWaiting()).isTrue();
        assertThat(harness.processed()).isEmpty();
        harness.raft.backpressure().release();

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1", "MsgHeartbeat 3");
        assertThat(older.failure()).hasMessage("the stream has been closed");
        assertThat(older.receiver().delivered()).isEqualTo(1);
        assertThat(newer.receiver().delivered()).isEqualTo(1);
    }

    @Test
    void shouldFailWaitingReaderWhenStreamIsReplacedAgain() {
        holdRaftOn("MsgHeartbeat 1");
        new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(1)));
        TestReader older = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(2)));

        TestReader newest = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(3)));
        assertThat(older.failure()).hasMessage("the stream has been closed");
        assertThat(harness.processed()).isEmpty();
        harness.raft.backpressure().release();

        assertThat(newest.isWaiting()).isFalse();
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1", "MsgHeartbeat 3");
    }

    @Test
    void shouldFailWaitingReadersWhenPeerIsClosed() {
        holdRaftOn("MsgHeartbeat 1");
        TestReader older = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(1)));
        TestReader newer = new TestReader(harness, StreamType.MESSAGE).read(frames(heartbeat(2)));

        harness.peer.close();

        assertThat(older.failure()).hasMessage("the stream has been closed");
        assertThat(newer.failure()).hasMessage("the stream has been closed");
    }

    @Test
    @ExpectedErrors("InternalError: broken Raft")
    void shouldReleaseLaneWhenCallbackThrowsError() {
        harness.raft.onProcess(message -> {
            if (message.getCommit() == 1) {
                throw new InternalError("broken Raft");
            }
        });
        StreamReceiver older = harness.accept(StreamType.MESSAGE);
        older.receive(frames(heartbeat(1)));
        harness.settle();
        assertThat(harness.peer.streams().isReceiving(StreamType.MESSAGE)).isFalse();

        harness.accept(StreamType.MESSAGE).receive(frames(heartbeat(2)));

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 2");
    }

    @Test
    void shouldDeliverMessagesIntactWhenFedByteByByte() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        ByteBuffer all = frames(heartbeat(1), app(2, 300), heartbeat(3));

        while (all.hasRemaining()) {
            receiver.receive(all.slice(all.position(), 1));
            all.position(all.position() + 1);
        }

        assertThat(harness.raft.processed())
                .containsExactly(fromPeer(heartbeat(1)), fromPeer(app(2, 300)), fromPeer(heartbeat(3)));
    }

    @Test
    void shouldCountButNotDeliverLinkHeartbeats() {
        FrameBuffer buffer = new FrameBuffer();
        new MessageEncoder().encodeLinkHeartbeat(buffer);
        ByteBuffer linkHeartbeat = Objects.requireNonNull(buffer.next());
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        receiver.receive(linkHeartbeat);

        assertThat(receiver.linkHeartbeats()).isEqualTo(1);
        assertThat(receiver.delivered()).isZero();
        assertThat(harness.processed()).isEmpty();
    }

    @Test
    void shouldRejectAndCountCorruptFrame() {
        StreamReceiver receiver = harness.accept(StreamType.MSGAPP);

        assertThatThrownBy(() -> receiver.receive(ByteBuffer.wrap(new byte[] {77})))
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining("offset 0");

        assertThat(harness.metrics.count("corrupt", Lane.MSGAPP)).isEqualTo(1);
    }

    @Test
    void shouldRejectAndCountOversizedFrame() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        assertThatThrownBy(() -> receiver.receive(
                        ByteBuffer.allocate(8).putLong(1L << 40).flip()))
                .isInstanceOf(FrameTooLargeException.class);

        assertThat(harness.metrics.count("corrupt", Lane.MESSAGE)).isEqualTo(1);
    }

    @Test
    void shouldRejectEndOfStreamInsideFrame() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        ByteBuffer frame = frames(heartbeat(1));
        receiver.receive(frame.slice(0, frame.remaining() - 1));

        assertThatThrownBy(receiver::end)
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining("stream ended in the middle of a frame");

        assertThat(harness.metrics.count("corrupt", Lane.MESSAGE)).isEqualTo(1);
        assertThat(harness.processed()).isEmpty();
    }

    @Test
    void shouldAcceptEndOfStreamAtFrameBoundary() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        receiver.receive(frames(heartbeat(1)));

        receiver.end();

        assertThat(harness.metrics.count("corrupt", Lane.MESSAGE)).isZero();
    }

    private void holdRaftOn(String label) {
        harness.raft
                .backpressure()
                .holdWhen(message -> TestMessages.label(message).equals(label));
    }
}
