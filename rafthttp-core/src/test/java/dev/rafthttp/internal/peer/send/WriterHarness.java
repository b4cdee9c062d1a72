package dev.rafthttp.internal.peer.send;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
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
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Message;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Test harness for the message lane's {@link StreamWriter} with scripted collaborators. */
public final class WriterHarness {
    /** Idle time after which a lane is no longer considered busy. */
    public static final Duration REST = Duration.ofMillis(1);

    public final PeerFixture fixture = new PeerFixture();
    public final RecordingStats stats;
    public final StreamWriter writer;
    public final List<String> events;
    public final List<Drop> drops;

    public WriterHarness() {
        this(builder -> builder);
    }

    public WriterHarness(UnaryOperator<TestConfig> changes) {
        this(changes, true);
    }

    /** Creates a harness. {@code dialed} is true if the local member dials the lane's streams. */
    public WriterHarness(UnaryOperator<TestConfig> changes, boolean dialed) {
        this(changes, dialed, env -> new RecordingStats(env.raft, env.metrics, env.scheduler, Runnable::run));
    }

    /** Creates a harness that uses the given factory to create its {@code RecordingStats}. */
    public WriterHarness(
            UnaryOperator<TestConfig> changes, boolean dialed, Function<PeerFixture, RecordingStats> statsFactory) {
        stats = statsFactory.apply(fixture);
        events = stats.events;
        drops = stats.drops;
        PeerEnvironment environment = fixture.environment(changes);
        writer = new StreamWriter(
                StreamType.MESSAGE,
                dialed ? Dialect.PUSH : Dialect.ETCD,
                environment,
                new Mailbox(environment.writeScheduler()::executeUrgent),
                stats.path);
    }

    /** Returns the lane's counters. */
    public LaneStatus account() {
        return stats.counts(Lane.MESSAGE);
    }

    /** Attaches a stream with acknowledgements and advances the clock by {@link #REST}. */
    public OutboundStream attach(ScriptedSink sink) {
        return attach(sink, true);
    }

    public OutboundStream attach(ScriptedSink sink, boolean acknowledged) {
        OutboundStream stream = attach(writer, sink, new MessageEncoder(), acknowledged);
        rest();
        return stream;
    }

    /** Attaches a stream without extensions or limits. */
    public static OutboundStream attach(
            StreamWriter writer, StreamSink sink, FrameEncoder encoder, boolean acknowledged) {
        OutboundStream stream = writer.newStream(sink, encoder, acknowledged, Extensions.NONE, StreamLimits.UNSTATED);
        writer.attach(stream);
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

    /** Completes the in-flight write and runs pending executor tasks. */
    public void succeed(ScriptedSink sink) {
        sink.succeed();
        fixture.executor.runAll();
    }

    /** Offers a message and advances the clock by {@link #REST}, so that the next message is also written inline. */
    public void send(Message message) {
        offer(message);
        rest();
    }

    /** Asserts that the successful writes contained exactly these messages, in order. */
    public static void assertWritten(ScriptedSink sink, List<Message> expected) {
        List<Message> written = framesIn(sink).messages();
        assertThat(written.stream().map(TestMessages::label))
                .containsExactlyElementsOf(
                        expected.stream().map(TestMessages::label).toList());
        assertThat(written.equals(expected)).as("all fields equal").isTrue();
    }

    public static void assertWritten(ScriptedSink sink, Message... expected) {
        assertWritten(sink, List.of(expected));
    }

    public static ScriptedSink.Frames framesIn(ScriptedSink sink) {
        return sink.decodedBy(new MessageDecoder(FrameLimits.DEFAULT));
    }
}
