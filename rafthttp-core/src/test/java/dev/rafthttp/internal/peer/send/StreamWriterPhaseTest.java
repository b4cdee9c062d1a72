package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.send.WriterBench.assertWritten;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.fixture.RecordingStats.Drop;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.common.Acknowledgement;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.ExpectedErrors;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the writer's state transitions as streams are attached, replaced and closed. */
class StreamWriterPhaseTest {
    private static final PeerUnreachableException RESET = new PeerUnreachableException("connection reset");
    private static final PeerUnreachableException REMOVED = new PeerUnreachableException("removed");

    private final WriterBench bench = new WriterBench();
    private final ScriptedSink sink = new ScriptedSink();
    private final ScriptedSink newer = new ScriptedSink();

    @Test
    void shouldQueueMessagesDuringFirstDial() {
        bench.offer(heartbeat(1));
        bench.offer(heartbeat(2));
        assertThat(bench.writer.isUsable()).isTrue();
        assertThat(bench.drops).isEmpty();

        bench.attach(sink);

        assertWritten(sink, heartbeat(1), heartbeat(2));
    }

    @Test
    void shouldDropQueuedMessagesWhenDialFails() {
        bench.offer(app(1));
        bench.offer(heartbeat(1));

        bench.writer.dialFailed();

        assertThat(bench.drops)
                .containsExactlyInAnyOrder(
                        new Drop(heartbeat(1), DropReason.STREAM_LOST), new Drop(app(1), DropReason.STREAM_LOST));
        assertThat(bench.writer.isUsable()).isFalse();
        assertThat(bench.writer.status().queuedMessages()).isZero();
        assertThat(bench.writer.status().queuedBytes()).isZero();
    }

    @Test
    void shouldDropMessageWhenLaneIsDetached() {
        bench.writer.dialFailed();

        bench.offer(heartbeat(1));

        assertThat(bench.drops).containsExactly(new Drop(heartbeat(1), DropReason.STREAM_LOST));
    }

    @Test
    void shouldAcceptMessagesWhenLaneIsReattached() {
        bench.writer.dialFailed();
        bench.attach(sink);
        assertThat(bench.writer.isUsable()).isTrue();
        assertThat(bench.writer.isAttached()).isTrue();

        bench.offer(heartbeat(1));

        assertWritten(sink, heartbeat(1));
        assertThat(bench.drops).isEmpty();
    }

    @Test
    void shouldStayAttachedWhenAnotherDialFails() {
        bench.attach(sink);

        bench.writer.dialFailed();
        bench.offer(heartbeat(1));

        assertThat(bench.writer.isAttached()).isTrue();
        assertWritten(sink, heartbeat(1));
    }

    @Test
    void shouldDropOnlyMessagesQueuedBeforeStreamFailure() {
        OutboundStream stream = bench.attach(sink.completeManually());
        bench.offer(heartbeat(1));
        bench.offer(heartbeat(2));

        stream.close(RESET);
        bench.offer(heartbeat(3));
        assertThat(bench.writer.isAttached()).isFalse();
        assertThat(bench.writer.isUsable()).isTrue();
        bench.attach(newer);

        assertWritten(newer, heartbeat(3));
        assertThat(bench.drops).containsExactly(new Drop(heartbeat(2), DropReason.STREAM_LOST));
        assertThat(bench.events).containsExactly("attached", "detached: connection reset", "attached");
    }

    @Test
    void shouldDropQueuedMessagesWhenRedialFails() {
        OutboundStream stream = bench.attach(sink);
        stream.close(RESET);
        bench.offer(heartbeat(1));
        assertThat(bench.drops).isEmpty();

        bench.writer.dialFailed();

        assertThat(bench.drops).containsExactly(new Drop(heartbeat(1), DropReason.STREAM_LOST));
    }

    @Test
    void shouldCloseSinkAndDetachWhenWriteFails() {
        bench.attach(sink.failAtOnce());

        bench.offer(heartbeat(1));

        assertThat(sink.closeCause()).isInstanceOf(IOException.class).hasMessage("broken pipe");
        assertThat(bench.events).containsExactly("attached", "detached: broken pipe");
        assertThat(bench.writer.isAttached()).isFalse();
    }

    @Test
    void shouldCloseOldStreamBeforeWritingToReplacement() {
        bench.attach(sink.completeManually());
        bench.offer(heartbeat(1));
        bench.offer(heartbeat(2));
        sink.onClose(() ->
                assertThat(newer.writes()).as("writes on the newer stream").isEmpty());

        bench.attach(newer);

        assertThat(sink.closeCause()).hasMessage("replaced by a newer stream");
        assertThat(sink.isWriting()).isFalse();
        assertWritten(newer, heartbeat(2));
        assertThat(newer.closeCause()).isNull();
    }

    @Test
    void shouldClosePendingStreamWhenReplaced() {
        scheduleDrainOnExecutor();
        WriterBench.attach(bench.writer, newer, new MessageEncoder(), true);
        ScriptedSink newest = new ScriptedSink();

        WriterBench.attach(bench.writer, newest, new MessageEncoder(), true);
        bench.fixture.executor.runAll();

        assertThat(newer.closeCause()).hasMessage("replaced by a newer stream");
        assertThat(newer.writes()).isEmpty();
        assertThat(newest.closeCause()).isNull();
        assertThat(bench.writer.isAttached()).isTrue();
    }

    @Test
    void shouldKeepNewestStreamWhenDrainRunsDuringAttach() {
        scheduleDrainOnExecutor();
        newer.onClose(bench.fixture.executor::runAll);
        WriterBench.attach(bench.writer, newer, new MessageEncoder(), true);
        ScriptedSink newest = new ScriptedSink();

        WriterBench.attach(bench.writer, newest, new MessageEncoder(), true);

        assertThat(bench.writer.isAttached()).isTrue();
        assertThat(newest.closeCause()).isNull();
    }

    @Test
    void shouldNotWriteWhenStreamClosesBeforeAttach() {
        scheduleDrainOnExecutor();
        OutboundStream closedEarly = WriterBench.attach(bench.writer, newer, new MessageEncoder(), true);
        closedEarly.close(RESET);

        bench.fixture.executor.runAll();
        bench.send(heartbeat(3));
        ScriptedSink newest = new ScriptedSink();
        bench.attach(newest);

        assertThat(newer.writes()).isEmpty();
        assertWritten(sink, heartbeat(1), heartbeat(2));
        assertWritten(newest, heartbeat(3));
        assertThat(bench.account().inDoubt()).isEqualTo(2);
    }

    @Test
    void shouldDropQueueAndCloseStreamWhenClosed() {
        bench.attach(sink.completeManually());
        bench.offer(heartbeat(1));
        bench.offer(heartbeat(2));

        bench.writer.close(REMOVED);

        assertThat(sink.closeCause()).isSameAs(REMOVED);
        assertThat(bench.drops).containsExactly(new Drop(heartbeat(2), DropReason.CLOSED));
        assertThat(bench.writer.isAttached()).isFalse();
        assertThat(bench.writer.isUsable()).isFalse();
        assertThat(bench.writer.status().queuedMessages()).isZero();
    }

    @Test
    void shouldDropMessageWhenOfferedAfterClose() {
        bench.writer.close(REMOVED);

        bench.offer(heartbeat(1));

        assertThat(bench.drops).containsExactly(new Drop(heartbeat(1), DropReason.CLOSED));
    }

    @Test
    void shouldIgnoreSecondClose() {
        bench.attach(sink);
        bench.writer.close(REMOVED);

        bench.writer.close(RESET);

        assertThat(sink.closeCalls()).isEqualTo(1);
        assertThat(bench.events).containsExactly("attached", "detached: removed");
    }

    @Test
    void shouldCloseStreamWhenAttachedAfterClose() {
        bench.writer.close(REMOVED);

        bench.attach(sink);

        assertThat(sink.closeCause()).isSameAs(REMOVED);
        assertThat(bench.writer.isAttached()).isFalse();
        assertThat(bench.writer.isUsable()).isFalse();
    }

    @Test
    void shouldClosePendingStreamWhenClosed() {
        scheduleDrainOnExecutor();
        WriterBench.attach(bench.writer, newer, new MessageEncoder(), true);

        bench.writer.close(REMOVED);
        bench.fixture.executor.runAll();

        assertThat(newer.closeCause()).isSameAs(REMOVED);
        assertThat(newer.writes()).isEmpty();
        assertWritten(sink, heartbeat(1), heartbeat(2));
    }

    @Test
    void shouldCloseStreamWhenAckTimeoutExpires() {
        bench.attach(sink);

        bench.fixture.scheduler.advance(Duration.ofMillis(1498));
        bench.tick();
        assertThat(bench.writer.isAttached()).isTrue();
        bench.rest();
        bench.tick();

        assertThat(sink.closeCause()).hasMessage("no acknowledgement for 1500 ms");
        assertThat(bench.writer.isAttached()).isFalse();
    }

    @Test
    void shouldCloseStreamWhenWriteTimesOut() {
        bench.attach(sink.completeManually());
        bench.offer(heartbeat(1));

        bench.fixture.scheduler.advance(Duration.ofMillis(1500));
        bench.tick();

        assertThat(sink.isWriting()).isFalse();
        assertThat(bench.writer.isAttached()).isFalse();
        assertThat(bench.account().inDoubt()).isEqualTo(1);
    }

    @Test
    void shouldKeepStreamWhileAcksArrive() {
        OutboundStream stream = bench.attach(sink);

        for (int i = 0; i < 20; i++) {
            bench.fixture.scheduler.advance(Duration.ofMillis(500));
            stream.acknowledged(new Acknowledgement(0, 0, 0));
            bench.tick();
        }

        assertThat(bench.writer.isAttached()).isTrue();
    }

    @Test
    void shouldNotApplyAckTimeoutWhenDialectHasNoAcks() {
        bench.attach(sink, false);

        for (int i = 0; i < 120; i++) {
            bench.fixture.scheduler.advance(Duration.ofMillis(500));
            bench.tick();
        }

        assertThat(bench.writer.isAttached()).isTrue();
        assertThat(sink.closeCause()).isNull();
    }

    @Test
    @ExpectedErrors("IllegalStateException: no space for MsgHeartbeat")
    void shouldCloseStreamWithoutThrowingWhenEncoderFails() {
        FrameEncoder failing = new FrameEncoder() {
            @Override
            public void encode(Message message, FrameBuffer out) {
                throw new IllegalStateException("no space for " + message.getType());
            }

            @Override
            public void encodeLinkHeartbeat(FrameBuffer out) {}
        };
        WriterBench.attach(bench.writer, sink, failing, true);
        bench.rest();

        bench.send(heartbeat(1));
        bench.send(heartbeat(2));
        bench.attach(newer);

        assertThat(sink.closeCause()).hasMessage("no space for MsgHeartbeat");
        assertWritten(newer, heartbeat(2));
        assertThat(bench.account().inDoubt()).isEqualTo(1);
        assertThat(bench.writer.status().queuedMessages()).isZero();
    }

    /** Attaches a stream and queues {@code heartbeat(2)}. The task that writes it is left pending on the executor. */
    private void scheduleDrainOnExecutor() {
        bench.attach(sink);
        bench.offer(heartbeat(1));
        bench.offer(heartbeat(2));
        assertThat(bench.fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldKeepQueuedMessagesWhenStreamEndsGracefully() {
        OutboundStream stream = bench.attach(sink.completeManually());
        bench.offer(heartbeat(1));
        bench.offer(heartbeat(2));

        stream.finish();
        assertThat(sink.ends()).as("while a message is being written").isEqualTo(0);
        bench.succeed(sink);
        assertThat(sink.ends()).isEqualTo(1);
        bench.rest();
        bench.offer(heartbeat(3));
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        stream.responseEnded(RESET);
        bench.attach(newer);

        assertWritten(sink, heartbeat(1));
        assertWritten(newer, heartbeat(2), heartbeat(3));
        assertThat(sink.ends()).isEqualTo(1);
        assertThat(bench.events).containsExactly("attached", "finished", "attached");
        assertThat(bench.drops).isEmpty();
        assertThat(bench.account().inDoubt()).isZero();
        assertThat(bench.fixture.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldCloseFinishedStreamWhenAckTimeoutExpires() {
        OutboundStream stream = bench.attach(sink);
        bench.send(heartbeat(1));
        stream.finish();

        bench.fixture.scheduler.advance(Duration.ofSeconds(10));
        bench.tick();

        assertThat(sink.closeCause()).hasMessageStartingWith("no acknowledgement for ");
        assertThat(bench.events).hasSize(2).last().asString().startsWith("detached: no acknowledgement for ");
        assertThat(bench.account().inDoubt()).isEqualTo(1);
    }

    @Test
    void shouldDetachWhenResponseEndsUnexpectedly() {
        bench.attach(sink).responseEnded(RESET);

        assertThat(sink.closeCause()).isSameAs(RESET);
        assertThat(bench.events).containsExactly("attached", "detached: connection reset");
    }

    @Test
    void shouldKeepQueuedMessagesWhenPullStreamEndsGracefully() {
        WriterBench pulled = new WriterBench(builder -> builder, false);
        pulled.attach(sink.completeManually(), false);
        pulled.offer(heartbeat(1));
        pulled.offer(heartbeat(2));

        pulled.writer.finish();
        assertThat(sink.ends()).as("while a message is being written").isZero();
        pulled.succeed(sink);
        pulled.tick();
        pulled.attach(newer, false);

        assertThat(sink.ends()).isEqualTo(1);
        assertWritten(sink, heartbeat(1));
        assertWritten(newer, heartbeat(2));
        assertThat(pulled.events).containsExactly("attached", "finished", "attached");
        assertThat(pulled.account().inDoubt()).isZero();
    }

    @Test
    void shouldDetachWhenPeerDoesNotRedialFinishedStream() {
        WriterBench pulled = new WriterBench(builder -> builder.dialTimeout(Duration.ofSeconds(3)), false);
        pulled.attach(sink, false);
        pulled.writer.finish();
        pulled.offer(heartbeat(1));

        pulled.fixture.scheduler.advance(Duration.ofSeconds(3));
        pulled.tick();

        assertThat(pulled.writer.isUsable()).isFalse();
        assertThat(pulled.drops).containsExactly(new Drop(heartbeat(1), DropReason.STREAM_LOST));
    }
}
