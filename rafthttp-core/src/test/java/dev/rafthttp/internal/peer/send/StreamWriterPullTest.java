package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.send.WriterHarness.assertWritten;
import static dev.rafthttp.internal.peer.send.WriterHarness.framesIn;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.fixture.RecordingStats.Drop;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the writer in etcd's dialect, where the peer dials the stream and sends no acknowledgements. */
class StreamWriterPullTest {
    private static final PeerException RESET = PeerException.unreachable("connection reset");
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(6);
    private static final Duration TICK = Duration.ofMillis(100);

    private final WriterHarness harness =
            new WriterHarness(builder -> builder.pullStreams(READ_TIMEOUT, Duration.ofMillis(100)), false);
    private final ScriptedSink sink = new ScriptedSink();

    private void tickFor(Duration time) {
        for (long ticks = time.dividedBy(TICK); ticks > 0; ticks--) {
            harness.fixture.scheduler.advance(TICK);
            harness.tick();
        }
    }

    @Test
    void shouldDropMessagesUntilPeerDials() {
        assertThat(harness.writer.isUsable()).isFalse();

        harness.offer(heartbeat(1));

        assertThat(harness.drops).containsExactly(new Drop(heartbeat(1), DropReason.UNREACHABLE));
    }

    @Test
    void shouldWriteAfterPeerDials() {
        harness.attach(sink, false);

        harness.send(heartbeat(1));

        assertWritten(sink, heartbeat(1));
        assertThat(harness.account().sent()).isEqualTo(1);
        assertThat(harness.account().delivered()).isZero();
    }

    @Test
    void shouldDropQueueAndBecomeUnusableWhenStreamIsLost() {
        OutboundStream stream = harness.attach(sink.completeManually(), false);
        harness.send(heartbeat(1));
        harness.offer(app(1));

        stream.close(RESET);

        assertThat(harness.writer.isUsable()).isFalse();
        assertThat(harness.drops).containsExactly(new Drop(app(1), DropReason.STREAM_LOST));
        assertThat(harness.writer.status().queuedMessages()).isZero();
    }

    @Test
    void shouldWriteThreeLinkHeartbeatsPerReadTimeoutWhenIdle() {
        harness.attach(sink, false);

        tickFor(READ_TIMEOUT.multipliedBy(10));

        assertThat(framesIn(sink).linkHeartbeats()).isBetween(28, 30);
    }

    @Test
    void shouldStayAttachedWhenNothingIsAcknowledged() {
        harness.attach(sink, false);

        tickFor(READ_TIMEOUT.multipliedBy(10));

        assertThat(sink.closeCause()).isNull();
        assertThat(harness.writer.isAttached()).isTrue();
    }

    @Test
    void shouldCloseStreamWhenWriteExceedsReadTimeout() {
        harness.attach(sink.completeManually(), false);
        harness.send(heartbeat(1));

        tickFor(READ_TIMEOUT.minus(TICK));
        assertThat(sink.closeCause()).isNull();
        tickFor(TICK);

        assertThat(sink.closeCause()).hasMessage("write stalled for 6001 ms");
        assertThat(harness.writer.isAttached()).isFalse();
    }

    @Test
    void shouldKeepStreamWhenEachWriteCompletesInTime() {
        harness.attach(sink.completeManually(), false);
        harness.send(heartbeat(1));

        for (int i = 2; i <= 10; i++) {
            tickFor(READ_TIMEOUT.minus(TICK));
            harness.offer(heartbeat(i));
            harness.succeed(sink);
        }

        assertThat(sink.closeCause()).isNull();
    }

    @Test
    void shouldCloseOldStreamWhenPeerRedials() {
        ScriptedSink newer = new ScriptedSink();
        harness.attach(sink, false);

        harness.attach(newer, false);
        harness.send(heartbeat(1));

        assertThat(sink.closeCause()).hasMessageContaining("replaced");
        assertWritten(newer, heartbeat(1));
        assertThat(harness.events).hasSize(3);
    }

    @Test
    void shouldCloseStreamWhenDetached() {
        harness.attach(sink, false);

        harness.writer.detach(RESET);

        assertThat(sink.closeCause()).isSameAs(RESET);
        assertThat(harness.events).containsExactly("attached", "detached: connection reset");
    }

    @Test
    void shouldIgnoreDetachWhenNoStreamIsAttached() {
        harness.writer.detach(RESET);

        assertThat(harness.events).isEmpty();
    }
}
