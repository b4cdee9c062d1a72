package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.send.WriterHarness.assertWritten;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.fixture.RecordingStats.Drop;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the writer's state transitions as streams are attached, replaced and closed. */
class StreamWriterTransitionTest {
    private static final PeerException RESET = PeerException.unreachable("connection reset");
    private static final PeerException REMOVED = PeerException.unreachable("removed");

    private final WriterHarness harness = new WriterHarness();
    private final ScriptedSink sink = new ScriptedSink();
    private final ScriptedSink newer = new ScriptedSink();

    @Test
    void shouldQueueMessagesDuringFirstDial() {
        harness.offer(heartbeat(1));
        harness.offer(heartbeat(2));
        assertThat(harness.writer.isUsable()).isTrue();
        assertThat(harness.drops).isEmpty();

        harness.attach(sink);

        assertWritten(sink, heartbeat(1), heartbeat(2));
    }

    @Test
    void shouldDropQueuedMessagesWhenDialFails() {
        harness.offer(app(1));
        harness.offer(heartbeat(1));

        harness.writer.dialFailed(null);

        assertThat(harness.drops)
                .containsExactlyInAnyOrder(
                        new Drop(heartbeat(1), DropReason.STREAM_LOST), new Drop(app(1), DropReason.STREAM_LOST));
        assertThat(harness.writer.isUsable()).isFalse();
        assertThat(harness.writer.status().queuedMessages()).isZero();
        assertThat(harness.writer.status().queuedBytes()).isZero();
    }

    @Test
    void shouldDropMessageWhenLaneIsDetached() {
        harness.writer.dialFailed(null);

        harness.offer(heartbeat(1));

        assertThat(harness.drops).containsExactly(new Drop(heartbeat(1), DropReason.UNREACHABLE));
    }

    @Test
    void shouldQueueMessagesAgainWhenPeerHasStarted() {
        harness.writer.dialFailed(null);
        harness.offer(heartbeat(1));

        harness.writer.peerReturned(false);
        harness.offer(heartbeat(2));
        harness.attach(sink);

        assertWritten(sink, heartbeat(2));
    }

    @Test
    void shouldLogEachTransition() {
        try (LogLines log = LogLines.debugOf(StreamWriter.class)) {
            harness.attach(sink).close(RESET);
            harness.offer(heartbeat(1));
            harness.writer.dialFailed(null);
            harness.writer.close(REMOVED);

            assertThat(log.texts())
                    .containsExactly(
                            "message lane to peer 2: CONNECTING -> ATTACHED (STREAM_OPENED, 0 queued)",
                            "message lane to peer 2: ATTACHED -> CONNECTING (STREAM_LOST, 0 queued)",
                            "message lane to peer 2: CONNECTING -> DETACHED (DIAL_FAILED, 1 queued)",
                            "message lane to peer 2: DETACHED -> CLOSED (CLOSED, 0 queued)");
        }
    }

    @Test
    void shouldAcceptMessagesWhenLaneIsReattached() {
        harness.writer.dialFailed(null);
        harness.attach(sink);
        assertThat(harness.writer.isUsable()).isTrue();
        assertThat(harness.writer.isAttached()).isTrue();

        harness.offer(heartbeat(1));

        assertWritten(sink, heartbeat(1));
        assertThat(harness.drops).isEmpty();
    }

    @Test
    void shouldStayAttachedWhenAnotherDialFails() {
        harness.attach(sink);

        harness.writer.dialFailed(null);
        harness.offer(heartbeat(1));

        assertThat(harness.writer.isAttached()).isTrue();
        assertWritten(sink, heartbeat(1));
    }

    @Test
    void shouldDropOnlyMessagesQueuedBeforeStreamFailure() {
        OutboundStream stream = harness.attach(sink.completeManually());
        harness.offer(heartbeat(1));
        harness.offer(heartbeat(2));

        stream.close(RESET);
        harness.offer(heartbeat(3));
        assertThat(harness.writer.isAttached()).isFalse();
        assertThat(harness.writer.isUsable()).isTrue();
        harness.attach(newer);

        assertWritten(newer, heartbeat(3));
        assertThat(harness.drops).containsExactly(new Drop(heartbeat(2), DropReason.STREAM_LOST));
        assertThat(harness.events).containsExactly("attached", "detached: connection reset", "attached");
    }

    @Test
    void shouldDropQueuedMessagesWhenRedialFails() {
        OutboundStream stream = harness.attach(sink);
        stream.close(RESET);
        harness.offer(heartbeat(1));
        assertThat(harness.drops).isEmpty();

        harness.writer.dialFailed(null);

        assertThat(harness.drops).containsExactly(new Drop(heartbeat(1), DropReason.STREAM_LOST));
    }

    @Test
    void shouldCloseSinkAndDetachWhenWriteFails() {
        harness.attach(sink.failAtOnce());

        harness.offer(heartbeat(1));

        assertThat(sink.closeCause()).isInstanceOf(IOException.class).hasMessage("broken pipe");
        assertThat(harness.events).containsExactly("attached", "detached: broken pipe");
        assertThat(harness.writer.isAttached()).isFalse();
    }

    @Test
    void shouldCloseOldStreamBeforeWritingToReplacement() {
        harness.attach(sink.completeManually());
        harness.offer(heartbeat(1));
        harness.offer(heartbeat(2));
        sink.onClose(() ->
                assertThat(newer.writes()).as("writes on the newer stream").isEmpty());

        harness.attach(newer);

        assertThat(sink.closeCause()).hasMessage("replaced by a newer stream");
        assertThat(sink.isWriting()).isFalse();
        assertWritten(newer, heartbeat(2));
        assertThat(newer.closeCause()).isNull();
    }

    @Test
    void shouldClosePendingStreamWhenReplaced() {
        scheduleDrainOnExecutor();
        WriterHarness.attach(harness.writer, newer, new MessageEncoder(), true);
        ScriptedSink newest = new ScriptedSink();

        WriterHarness.attach(harness.writer, newest, new MessageEncoder(), true);
        harness.fixture.executor.runAll();

        assertThat(newer.closeCause()).hasMessage("replaced by a newer stream");
        assertThat(newer.writes()).isEmpty();
        assertThat(newest.closeCause()).isNull();
        assertThat(harness.writer.isAttached()).isTrue();
    }

    @Test
    void shouldKeepNewestStreamWhenDrainRunsDuringAttach() {
        scheduleDrainOnExecutor();
        newer.onClose(harness.fixture.executor::runAll);
        WriterHarness.attach(harness.writer, newer, new MessageEncoder(), true);
        ScriptedSink newest = new ScriptedSink();

        WriterHarness.attach(harness.writer, newest, new MessageEncoder(), true);

        assertThat(harness.writer.isAttached()).isTrue();
        assertThat(newest.closeCause()).isNull();
    }

    @Test
    void shouldNotWriteWhenStreamClosesBeforeAttach() {
        scheduleDrainOnExecutor();
        OutboundStream closedEarly = WriterHarness.attach(harness.writer, newer, new MessageEncoder(), true);
        closedEarly.close(RESET);

        harness.fixture.executor.runAll();
        harness.send(heartbeat(3));
        ScriptedSink newest = new ScriptedSink();
        harness.attach(newest);

        assertThat(newer.writes()).isEmpty();
        assertWritten(sink, heartbeat(1), heartbeat(2));
        assertWritten(newest, heartbeat(3));
        assertThat(harness.account().inDoubt()).isEqualTo(2);
    }

    @Test
    void shouldDropQueueAndCloseStreamWhenClosed() {
        harness.attach(sink.completeManually());
        harness.offer(heartbeat(1));
        harness.offer(heartbeat(2));

        harness.writer.close(REMOVED);

        assertThat(sink.closeCause()).isSameAs(REMOVED);
        assertThat(harness.drops).containsExactly(new Drop(heartbeat(2), DropReason.CLOSED));
        assertThat(harness.writer.isAttached()).isFalse();
        assertThat(harness.writer.isUsable()).isFalse();
        assertThat(harness.writer.status().queuedMessages()).isZero();
    }

    @Test
    void shouldDropMessageWhenOfferedAfterClose() {
        harness.writer.close(REMOVED);

        harness.offer(heartbeat(1));

        assertThat(harness.drops).containsExactly(new Drop(heartbeat(1), DropReason.CLOSED));
    }

    @Test
    void shouldIgnoreSecondClose() {
        harness.attach(sink);
        harness.writer.close(REMOVED);

        harness.writer.close(RESET);

        assertThat(sink.closeCalls()).isEqualTo(1);
        assertThat(harness.events).containsExactly("attached", "detached: removed");
    }

    @Test
    void shouldCloseStreamWhenAttachedAfterClose() {
        harness.writer.close(REMOVED);

        harness.attach(sink);

        assertThat(sink.closeCause()).isSameAs(REMOVED);
        assertThat(harness.writer.isAttached()).isFalse();
        assertThat(harness.writer.isUsable()).isFalse();
    }

    @Test
    void shouldClosePendingStreamWhenClosed() {
        scheduleDrainOnExecutor();
        WriterHarness.attach(harness.writer, newer, new MessageEncoder(), true);

        harness.writer.close(REMOVED);
        harness.fixture.executor.runAll();

        assertThat(newer.closeCause()).isSameAs(REMOVED);
        assertThat(newer.writes()).isEmpty();
        assertWritten(sink, heartbeat(1), heartbeat(2));
    }

    @Test
    void shouldCloseStreamWhenAckTimeoutExpires() {
        harness.attach(sink);

        harness.fixture.scheduler.advance(Duration.ofMillis(1498));
        harness.tick();
        assertThat(harness.writer.isAttached()).isTrue();
        harness.rest();
        harness.tick();

        assertThat(sink.closeCause()).hasMessage("no acknowledgement for 1500 ms");
        assertThat(harness.writer.isAttached()).isFalse();
    }

    @Test
    void shouldCloseStreamWhenWriteTimesOut() {
        harness.attach(sink.completeManually());
        harness.offer(heartbeat(1));

        harness.fixture.scheduler.advance(Duration.ofMillis(1500));
        harness.tick();

        assertThat(sink.isWriting()).isFalse();
        assertThat(harness.writer.isAttached()).isFalse();
        assertThat(harness.account().inDoubt()).isEqualTo(1);
    }

    @Test
    void shouldKeepStreamWhileAcksArrive() {
        OutboundStream stream = harness.attach(sink);

        for (int i = 0; i < 20; i++) {
            harness.fixture.scheduler.advance(Duration.ofMillis(500));
            stream.acknowledged(new Acknowledgement(0, 0, 0));
            harness.tick();
        }

        assertThat(harness.writer.isAttached()).isTrue();
    }

    @Test
    void shouldNotApplyAckTimeoutWhenDialectHasNoAcks() {
        harness.attach(sink, false);

        for (int i = 0; i < 120; i++) {
            harness.fixture.scheduler.advance(Duration.ofMillis(500));
            harness.tick();
        }

        assertThat(harness.writer.isAttached()).isTrue();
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
        WriterHarness.attach(harness.writer, sink, failing, true);
        harness.rest();

        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        harness.attach(newer);

        assertThat(sink.closeCause()).hasMessage("no space for MsgHeartbeat");
        assertWritten(newer, heartbeat(2));
        assertThat(harness.account().inDoubt()).isEqualTo(1);
        assertThat(harness.writer.status().queuedMessages()).isZero();
    }

    /** Attaches a stream and queues {@code heartbeat(2)}. The task that writes it is left pending on the executor. */
    private void scheduleDrainOnExecutor() {
        harness.attach(sink);
        harness.offer(heartbeat(1));
        harness.offer(heartbeat(2));
        assertThat(harness.fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldKeepQueuedMessagesWhenStreamEndsGracefully() {
        OutboundStream stream = harness.attach(sink.completeManually());
        harness.offer(heartbeat(1));
        harness.offer(heartbeat(2));

        stream.finish();
        assertThat(sink.ends()).as("while a message is being written").isEqualTo(0);
        harness.succeed(sink);
        assertThat(sink.ends()).isEqualTo(1);
        harness.rest();
        harness.offer(heartbeat(3));
        stream.acknowledged(new Acknowledgement(1, 0, 0));
        stream.responseEnded(RESET);
        harness.attach(newer);

        assertWritten(sink, heartbeat(1));
        assertWritten(newer, heartbeat(2), heartbeat(3));
        assertThat(sink.ends()).isEqualTo(1);
        assertThat(harness.events).containsExactly("attached", "finished", "attached");
        assertThat(harness.drops).isEmpty();
        assertThat(harness.account().inDoubt()).isZero();
        assertThat(harness.fixture.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldCloseFinishedStreamWhenAckTimeoutExpires() {
        OutboundStream stream = harness.attach(sink);
        harness.send(heartbeat(1));
        stream.finish();

        harness.fixture.scheduler.advance(Duration.ofSeconds(10));
        harness.tick();

        assertThat(sink.closeCause()).hasMessageStartingWith("no acknowledgement for ");
        assertThat(harness.events).hasSize(2).last().asString().startsWith("detached: no acknowledgement for ");
        assertThat(harness.account().inDoubt()).isEqualTo(1);
    }

    @Test
    void shouldDetachWhenResponseEndsUnexpectedly() {
        harness.attach(sink).responseEnded(RESET);

        assertThat(sink.closeCause()).isSameAs(RESET);
        assertThat(harness.events).containsExactly("attached", "detached: connection reset");
    }

    @Test
    void shouldKeepQueuedMessagesWhenPullStreamEndsGracefully() {
        WriterHarness pulled = new WriterHarness(builder -> builder, false);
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
        WriterHarness pulled = new WriterHarness(builder -> builder.dialTimeout(Duration.ofSeconds(3)), false);
        pulled.attach(sink, false);
        pulled.writer.finish();
        pulled.offer(heartbeat(1));

        pulled.fixture.scheduler.advance(Duration.ofSeconds(3));
        pulled.tick();

        assertThat(pulled.writer.isUsable()).isFalse();
        assertThat(pulled.drops).containsExactly(new Drop(heartbeat(1), DropReason.STREAM_LOST));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWriteQueuedMessagesButNoLaterOnesWhenDraining(boolean acknowledged) {
        OutboundStream stream = harness.attach(sink.completeManually(), acknowledged);
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));

        CompletionStage<Void> drained = harness.writer.drain();
        harness.send(heartbeat(3));
        harness.succeed(sink);
        assertThat(drained).isNotDone();
        harness.succeed(sink);

        assertWritten(sink, heartbeat(1), heartbeat(2));
        assertThat(sink.ends()).isOne();
        assertThat(harness.drops).containsExactly(new Drop(heartbeat(3), DropReason.CLOSED));
        stream.responseEnded(RESET);
        assertThat(drained).isCompleted();
    }

    @Test
    void shouldCountUnwrittenMessagesWhenClosedWhileDraining() {
        harness.attach(sink.completeManually());
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        harness.writer.drain();

        harness.writer.close(REMOVED);

        assertThat(harness.account().inDoubt()).isOne();
        assertThat(harness.drops).containsExactly(new Drop(heartbeat(2), DropReason.CLOSED));
    }
}
