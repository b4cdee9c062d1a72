package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.internal.peer.send.WriterBench.assertWritten;
import static dev.rafthttp.internal.peer.send.WriterBench.framesIn;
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

    private final WriterBench bench = new WriterBench();
    private final ScriptedSink sink = new ScriptedSink();

    @Test
    void shouldWriteOnSenderThreadWhenLaneIsIdle() {
        bench.attach(sink);

        bench.offer(heartbeat(1));

        assertWritten(sink, heartbeat(1));
        assertThat(bench.fixture.executor.pending()).isZero();
    }

    @Test
    void shouldBatchWritesOnExecutorWhenLaneIsBusy() {
        bench.attach(sink);
        bench.offer(heartbeat(1));
        bench.fixture.scheduler.advance(49_999);

        bench.offer(heartbeat(2));
        bench.offer(heartbeat(3));
        assertWritten(sink, heartbeat(1));
        assertThat(bench.fixture.executor.pending()).isEqualTo(1);
        bench.fixture.executor.runAll();

        assertWritten(sink, heartbeat(1), heartbeat(2), heartbeat(3));
        assertThat(sink.writes()).hasSize(2);
    }

    @Test
    void shouldWriteOnSenderThreadAgainAfterIdlePeriod() {
        bench.attach(sink);
        bench.offer(heartbeat(1));
        bench.fixture.scheduler.advance(50_000);

        bench.offer(heartbeat(2));

        assertWritten(sink, heartbeat(1), heartbeat(2));
        assertThat(bench.fixture.executor.pending()).isZero();
    }

    @Test
    void shouldQueueMessagesWhileWriteIsInFlight() {
        bench.attach(sink.completeManually());
        bench.send(heartbeat(1));

        bench.send(heartbeat(2));
        bench.send(heartbeat(3));

        assertThat(sink.writes()).hasSize(1);
        assertThat(bench.writer.status().queuedMessages()).isEqualTo(2);
        assertThat(bench.fixture.executor.pending()).isZero();
    }

    @Test
    void shouldWriteQueuedMessagesAsOneBatchWhenWriteCompletes() {
        bench.attach(sink.completeManually());
        bench.send(heartbeat(1));
        bench.send(heartbeat(2));
        bench.send(heartbeat(3));

        bench.succeed(sink);
        bench.succeed(sink);

        assertThat(sink.writes()).hasSize(2);
        assertWritten(sink, heartbeat(1), heartbeat(2), heartbeat(3));
        assertThat(sink.isWriting()).isFalse();
    }

    @Test
    void shouldHandBacklogToExecutorWhenWriteCompletes() {
        bench.attach(sink.completeManually());
        List<Message> backlog = backlogOfBatches(10);

        sink.completeAtOnce().succeed();

        assertWritten(sink, backlog.subList(0, 1));
        bench.fixture.executor.runAll();
        assertWritten(sink, backlog);
    }

    @Test
    void shouldWriteAtMostFourBatchesOnSenderThread() {
        List<Message> backlog = backlogOfBatches(10);

        WriterBench.attach(bench.writer, sink, new MessageEncoder(), true);

        assertThat(sink.writes()).hasSize(4);
        assertWritten(sink, backlog.subList(0, 4));
        assertThat(bench.fixture.executor.pending()).isEqualTo(1);
    }

    @Test
    void shouldWriteRemainingBacklogOnExecutor() {
        List<Message> backlog = backlogOfBatches(10);
        WriterBench.attach(bench.writer, sink, new MessageEncoder(), true);

        bench.fixture.executor.runAll();

        assertWritten(sink, backlog);
        assertThat(bench.writer.status().queuedMessages()).isZero();
        assertThat(bench.writer.status().queuedBytes()).isZero();
    }

    @Test
    void shouldWriteAtMostFourBatchesWhenReplacingBusyStream() {
        bench.attach(sink.completeManually());
        bench.send(heartbeat(1));
        List<Message> backlog = backlogOfBatches(10);
        ScriptedSink newer = new ScriptedSink();

        WriterBench.attach(bench.writer, newer, new MessageEncoder(), true);

        assertWritten(newer, backlog.subList(0, 4));
        assertThat(bench.fixture.executor.pending()).isEqualTo(1);
        bench.fixture.executor.runAll();
        assertWritten(newer, backlog);
    }

    @Test
    void shouldSplitLargeMessageAcrossWrites() {
        bench.attach(sink);

        bench.offer(proposal(1, 1 << 20));
        bench.fixture.executor.runAll();

        assertWritten(sink, proposal(1, 1 << 20));
        assertThat(sink.writes()).hasSizeGreaterThan(4).allMatch(bytes -> bytes <= 128 << 10);
    }

    @Test
    void shouldWriteUrgentMessagesFirst() {
        bench.attach(sink.completeManually());
        bench.send(app(0));
        bench.send(proposal(1));
        bench.send(app(1));
        bench.send(heartbeat(1));
        bench.send(heartbeat(2));

        bench.succeed(sink.completeAtOnce());

        assertWritten(sink, app(0), heartbeat(1), heartbeat(2), proposal(1), app(1));
    }

    @Test
    void shouldWriteUrgentMessageAheadOfBacklog() {
        bench.attach(sink.completeManually());
        List<Message> backlog = backlogOfBatches(10);
        bench.send(heartbeat(1));

        bench.succeed(sink);
        bench.succeed(sink);
        bench.succeed(sink);

        assertWritten(sink, backlog.get(0), heartbeat(1), backlog.get(1));
    }

    @Test
    void shouldWriteLinkHeartbeatWhenIdleForInterval() {
        bench.attach(sink);
        bench.send(heartbeat(1));

        bench.fixture.scheduler.advance(Duration.ofMillis(497));
        bench.tick();
        assertThat(framesIn(sink).linkHeartbeats()).isZero();
        bench.rest();
        bench.tick();
        bench.tick();

        assertThat(framesIn(sink).linkHeartbeats()).isEqualTo(1);
        assertWritten(sink, heartbeat(1));
        assertThat(bench.account().sent()).isEqualTo(1);
    }

    @Test
    void shouldWriteLinkHeartbeatsWhileMessagesAreSent() {
        bench.attach(sink);

        for (int i = 1; i <= 14; i++) {
            bench.send(heartbeat(i));
            bench.fixture.scheduler.advance(Duration.ofMillis(98));
            bench.tick();
            bench.rest();
        }

        assertThat(framesIn(sink).linkHeartbeats()).isEqualTo(2);
    }

    @Test
    void shouldDeferLinkHeartbeatUntilWriteCompletes() {
        bench.attach(sink.completeManually(), false);
        bench.send(heartbeat(1));

        bench.fixture.scheduler.advance(Duration.ofSeconds(4));
        bench.tick();
        assertThat(sink.writes()).hasSize(1);
        bench.succeed(sink.completeAtOnce());

        assertThat(framesIn(sink).linkHeartbeats()).isEqualTo(1);
    }

    @Test
    void shouldNotWriteLinkHeartbeatWhenDetached() {
        bench.fixture.scheduler.advance(Duration.ofSeconds(1));
        bench.tick();

        bench.attach(sink);

        assertThat(sink.writes()).isEmpty();
    }

    private List<Message> backlogOfBatches(int batches) {
        List<Message> backlog = new ArrayList<>();
        for (int i = 0; i < batches; i++) {
            Message message = proposal(i, FULL_BATCH);
            backlog.add(message);
            bench.offer(message);
        }
        return backlog;
    }
}
