package dev.rafthttp.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingStats;
import dev.rafthttp.fixture.RecordingStats.Drop;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.raftpb.Message;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A message lane's writer under test, with everything around it scripted. */
public final class WriterBench {
    /** A time after which a lane no longer counts as busy. */
    public static final Duration REST = Duration.ofMillis(1);

    public final PeerFixture fixture = new PeerFixture();
    public final RecordingStats stats;
    public final StreamWriter writer;
    public final List<String> events;
    public final List<Drop> drops;

    public WriterBench() {
        this(builder -> builder);
    }

    public WriterBench(UnaryOperator<TestConfig> changes) {
        this(changes, true);
    }

    /** @param dialled whether we dial the lane's streams */
    public WriterBench(UnaryOperator<TestConfig> changes, boolean dialled) {
        this(
                changes,
                dialled,
                around -> new RecordingStats(around.raft, around.metrics, around.scheduler, Runnable::run));
    }

    /** @param statsOf make the stats */
    public WriterBench(
            UnaryOperator<TestConfig> changes, boolean dialled, Function<PeerFixture, RecordingStats> statsOf) {
        stats = statsOf.apply(fixture);
        events = stats.events;
        drops = stats.drops;
        PeerEnvironment environment = fixture.environment(changes);
        writer = new StreamWriter(
                StreamType.MESSAGE,
                dialled,
                environment,
                new Mailbox(environment.writeScheduler()::executeUrgent),
                stats);
    }

    /** The lane's counts. */
    public LaneStatus account() {
        return stats.counts(Lane.MESSAGE);
    }

    /** Attaches an acknowledged stream, and lets the lane rest. */
    public OutboundStream attach(ScriptedSink sink) {
        return attach(sink, true);
    }

    public OutboundStream attach(ScriptedSink sink, boolean acknowledged) {
        OutboundStream stream = writer.attach(sink, new MessageEncoder(), acknowledged);
        rest();
        return stream;
    }

    public void rest() {
        fixture.scheduler.advance(REST);
    }

    public boolean offer(Message message) {
        boolean isQueued = writer.offer(new QueuedMessage(Envelope.of(message)));
        writer.flush();
        return isQueued;
    }

    public void tick() {
        writer.tick(fixture.scheduler.nanoTime(), true, false);
    }

    /** Completes the write under way, and runs what continues on the executor. */
    public void succeed(ScriptedSink sink) {
        sink.succeed();
        fixture.executor.runAll();
    }

    /** Offers a message to a lane that rested before and rests afterwards, so that the sender writes it. */
    public void send(Message message) {
        offer(message);
        rest();
    }

    /** Asserts that the writes that succeeded carried exactly these messages, in this order. */
    public static void assertWritten(ScriptedSink sink, List<Message> expected) {
        List<Message> written = framesIn(sink).messages();
        assertThat(written.stream().map(TestMessages::label))
                .containsExactlyElementsOf(
                        expected.stream().map(TestMessages::label).toList());
        assertThat(written.equals(expected)).as("every value as given").isTrue();
    }

    public static void assertWritten(ScriptedSink sink, Message... expected) {
        assertWritten(sink, List.of(expected));
    }

    public static ScriptedSink.Frames framesIn(ScriptedSink sink) {
        return sink.decodedBy(new MessageDecoder(FrameLimits.DEFAULT));
    }
}
