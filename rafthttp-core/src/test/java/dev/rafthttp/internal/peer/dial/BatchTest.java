package dev.rafthttp.internal.peer.dial;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.raftpb.Message;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests queueing several messages and then flushing them together, as {@code sendAll} does. */
class BatchTest {
    private static final int QUEUE = 16;

    private final PeerHarness harness = new PeerHarness(builder -> builder.queue(QUEUE, 1 << 20), false);
    private final ScriptedSink message = new ScriptedSink().completeAtOnce();
    private final ScriptedSink msgApp = new ScriptedSink().completeAtOnce();

    @BeforeEach
    void attach() {
        harness.attach(StreamType.MESSAGE, message);
        harness.attach(StreamType.MSGAPP, msgApp);
        harness.settle();
    }

    @Test
    void shouldWriteOncePerLaneWhenBatchIsFlushed() {
        int messageWrites = message.writes().size();
        int msgAppWrites = msgApp.writes().size();

        send(Stream.concat(
                        heartbeats(10).stream(), LongStream.rangeClosed(1, 10).mapToObj(TestMessages::app))
                .toList());

        assertThat(message.writes()).hasSize(messageWrites + 1);
        assertThat(msgApp.writes()).hasSize(msgAppWrites + 1);
        assertThat(PeerHarness.writtenTo(message)).isEqualTo(labels(heartbeats(10)));
        assertThat(harness.status(Lane.MSGAPP).sent()).isEqualTo(10);
    }

    @Test
    void shouldWriteAllInOrderWhenBatchExceedsQueueCapacity() {
        send(heartbeats(10 * QUEUE));
        harness.settle();

        assertThat(PeerHarness.writtenTo(message)).isEqualTo(labels(heartbeats(10 * QUEUE)));
    }

    private void send(List<Message> batch) {
        batch.forEach(
                each -> assertThat(harness.peer.enqueue(Envelope.of(each))).isTrue());
        batch.forEach(each -> harness.peer.flush(Envelope.of(each)));
    }

    private static List<Message> heartbeats(int count) {
        return LongStream.rangeClosed(1, count)
                .mapToObj(TestMessages::heartbeat)
                .toList();
    }

    private static List<String> labels(List<Message> messages) {
        return messages.stream().map(TestMessages::label).toList();
    }
}
