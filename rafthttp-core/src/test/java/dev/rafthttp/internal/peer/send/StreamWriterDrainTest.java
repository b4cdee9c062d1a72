package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.internal.peer.send.WriterHarness.assertWritten;
import static dev.rafthttp.internal.peer.send.WriterHarness.framesIn;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.raftpb.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests whether a write runs on the sending thread, in the completion callback of the previous write, or on the
 * executor.
 */
class StreamWriterDrainTest {
    /** An entry size that makes a single message large enough to fill a batch, but small enough for one write. */
    private static final int FULL_BATCH = 61 << 10;

    private final WriterHarness harness = new WriterHarness();
    private final ScriptedSink sink = new ScriptedSink();

    @Test
    void shouldWriteOnSenderThreadWhenLaneIsIdle() {
        harness.attach(sink);

        harness.offer(heartbeat(1));

        assertWritten(sink, heartbeat(1));
        assertThat(harness.fixture.executor.pending()).isZero();
    }

    @Test
    void shouldBatchWritesOnExecutorWhenLaneIsBusy() {
        harness.attach(sink);
        harness.offer(heartbeat(1));
        harness.fixture.scheduler.advance(49_999);

        harness.offer(heartbeat(2));
        harness.offer(heartbeat(3));
        assertWritten(sink, heartbeat(1));
        assertThat(harness.fixture.executor.pending()).isEqualTo(1);
        harness.fixture.executor.runAll();

        assertWritten(sink, heartbeat(1), heartbeat(2), heartbeat(3));
        assertThat(sink.writes()).hasSize(2);
    }

    @Test
    void shouldWriteOnSenderThreadAgainAfterIdlePeriod() {
        harness.attach(sink);
        harness.offer(heartbeat(1));
        harness.fixture.scheduler.advance(50_000);

        harness.offer(heartbeat(2));

        assertWritten(sink, heartbeat(1), heartbeat(2));
        assertThat(harness.fixture.executor.pending()).isZero();
    }

    @Test
    void shouldQueueMessagesWhileWriteIsInFlight() {
        harness.attach(sink.completeManually());
        harness.send(heartbeat(1));

        harness.send(heartbeat(2));
        harness.send(heartbeat(3));

        assertThat(sink.writes()).hasSize(1);
        assertThat(harness.writer.status().queuedMessages()).isEqualTo(2);
        assertThat(harness.fixture.executor.pending()).isZero();
    }

    @Test
    void shouldWriteQueuedMessagesAsOneBatchWhenWriteCompletes() {
        harness.attach(sink.completeManually());
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));
        harness.send(heartbeat(3));

        harness.succeed(sink);
        harness.succeed(sink);

        assertThat(sink.writes()).hasSize(2);
        assertWritten(sink, heartbeat(1), heartbeat(2), heartbeat(3));
        assertThat(sink.isWriting()).isFalse();
    }

    @Test
    void shouldHandBacklogToExecutorWhenWriteCompletes() {
        harness.attach(sink.completeManually());
        List<Message> backlog = backlogOfBatches(10);

        sink.completeAtOnce().succeed();

        assertWritten(sink, backlog.subList(0, 1));
        harness.fixture.executor.runAll();
        assertWritten(sink, backlog);
    }

    @Test
    void shouldWriteAtMostFourBatchesOnSenderThread() {
        List<Message> backlog = backlogOfBatches(10);

        WriterHarness.attach(harness.writer, sink, new MessageEncoder(), true);

        assertThat(sink.writes()).hasSize(4);
        assertWritten(sink, backlog.subList(0, 4));
        assertThat(harness.fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldWriteRemainingBacklogOnExecutor() {
        List<Message> backlog = backlogOfBatches(10);
        WriterHarness.attach(harness.writer, sink, new MessageEncoder(), true);

        harness.fixture.executor.runAll();

        assertWritten(sink, backlog);
        assertThat(harness.writer.status().queuedMessages()).isZero();
        assertThat(harness.writer.status().queuedBytes()).isZero();
    }

    @Test
    void shouldWriteAtMostFourBatchesWhenReplacingBusyStream() {
        harness.attach(sink.completeManually());
        harness.send(heartbeat(1));
        List<Message> backlog = backlogOfBatches(10);
        ScriptedSink newer = new ScriptedSink();

        WriterHarness.attach(harness.writer, newer, new MessageEncoder(), true);

        assertWritten(newer, backlog.subList(0, 4));
        assertThat(harness.fixture.executor.pending()).isEqualTo(1);
        harness.fixture.executor.runAll();
        assertWritten(newer, backlog);
    }

    @Test
    void shouldSplitLargeMessageAcrossWrites() {
        harness.attach(sink);

        harness.offer(proposal(1, 1 << 20));
        harness.fixture.executor.runAll();

        assertWritten(sink, proposal(1, 1 << 20));
        assertThat(sink.writes()).hasSizeGreaterThan(4).allMatch(bytes -> bytes <= 128 << 10);
    }

    @Test
    void shouldWriteUrgentMessagesFirst() {
        harness.attach(sink.completeManually());
        harness.send(app(0));
        harness.send(proposal(1));
        harness.send(app(1));
        harness.send(heartbeat(1));
        harness.send(heartbeat(2));

        harness.succeed(sink.completeAtOnce());

        assertWritten(sink, app(0), heartbeat(1), heartbeat(2), proposal(1), app(1));
    }

    @Test
    void shouldWriteUrgentMessageAheadOfBacklog() {
        harness.attach(sink.completeManually());
        List<Message> backlog = backlogOfBatches(10);
        harness.send(heartbeat(1));

        harness.succeed(sink);
        harness.succeed(sink);
        harness.succeed(sink);

        assertWritten(sink, backlog.get(0), heartbeat(1), backlog.get(1));
    }

    @Test
    void shouldWriteLinkHeartbeatWhenIdleForInterval() {
        harness.attach(sink);
        harness.send(heartbeat(1));

        harness.fixture.scheduler.advance(Duration.ofMillis(497));
        harness.tick();
        assertThat(framesIn(sink).linkHeartbeats()).isZero();
        harness.rest();
        harness.tick();
        harness.tick();

        assertThat(framesIn(sink).linkHeartbeats()).isEqualTo(1);
        assertWritten(sink, heartbeat(1));
        assertThat(harness.account().sent()).isEqualTo(1);
    }

    @Test
    void shouldWriteLinkHeartbeatsWhileMessagesAreSent() {
        harness.attach(sink);

        for (int i = 1; i <= 14; i++) {
            harness.send(heartbeat(i));
            harness.fixture.scheduler.advance(Duration.ofMillis(98));
            harness.tick();
            harness.rest();
        }

        assertThat(framesIn(sink).linkHeartbeats()).isEqualTo(2);
    }

    @Test
    void shouldDeferLinkHeartbeatUntilWriteCompletes() {
        harness.attach(sink.completeManually(), false);
        harness.send(heartbeat(1));

        harness.fixture.scheduler.advance(Duration.ofSeconds(4));
        harness.tick();
        assertThat(sink.writes()).hasSize(1);
        harness.succeed(sink.completeAtOnce());

        assertThat(framesIn(sink).linkHeartbeats()).isEqualTo(1);
    }

    @Test
    void shouldNotWriteLinkHeartbeatWhenDetached() {
        harness.fixture.scheduler.advance(Duration.ofSeconds(1));
        harness.tick();

        harness.attach(sink);

        assertThat(sink.writes()).isEmpty();
    }

    private List<Message> backlogOfBatches(int batches) {
        List<Message> backlog = new ArrayList<>();
        for (int i = 0; i < batches; i++) {
            Message message = proposal(i, FULL_BATCH);
            backlog.add(message);
            harness.offer(message);
        }
        return backlog;
    }
}
