package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.snapshot;
import static dev.rafthttp.internal.peer.send.WriterHarness.assertWritten;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.WriteScheduler;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.context.StreamSink.WriteCompletion;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.Pipeline;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.peer.send.WriterHarness;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Undeclared;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Verifies that a peer keeps working, and loses at most one stream, when its collaborators throw. */
@ExpectedErrors({"IllegalStateException: broken", "OutOfMemoryError: full", "StackOverflowError: deep"})
class FailureTest {
    static final List<Throwable> FAILURES =
            List.of(new IllegalStateException("broken"), new StackOverflowError("deep"), new OutOfMemoryError("full"));

    private final LogLines failedReports = LogLines.of(RaftReports.class);
    /** Captures the output of these loggers, which would otherwise print thousands of lines of stack traces. */
    private final List<LogLines> stackTraces = Stream.of(
                    Pipeline.class.getName(),
                    LimitedExecutor.class.getName(),
                    Mailbox.class.getName(),
                    "dev.rafthttp.internal.health.PeerLog",
                    Listeners.class.getName())
            .map(LogLines::named)
            .toList();

    private final PeerFixture fixture = new PeerFixture();
    private final ScriptedPoster poster = new ScriptedPoster();
    private final ScriptedSink sink = new ScriptedSink();

    @AfterEach
    void close() {
        failedReports.close();
        stackTraces.forEach(LogLines::close);
    }

    /** Returns a proxy whose methods all throw {@code failure}. */
    private static <T> T throwing(Class<T> type, Throwable failure) {
        return type.cast(Proxy.newProxyInstance(
                FailureTest.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    throw failure;
                }));
    }

    private Peer peer(PeerListener metrics, RelayHooks hooks, Executor executor) {
        PeerEnvironment defaults = fixture.environment();
        PeerEnvironment environment = PeerFixture.environment(
                defaults.config(),
                PeerFixture.node(fixture.raft),
                fixture.scheduler,
                executor,
                new Random(1),
                List.of(id -> metrics),
                hooks);
        return new Peer(environment, PeerHarness.ID, List.of(PeerHarness.URL), Dialect.PUSH, false, poster);
    }

    @Test
    void shouldPropagateJvmErrorWhenReportCallbackThrows() {
        Throwable failure = new OutOfMemoryError("full");
        List<Throwable> uncaught = new ArrayList<>();
        Thread self = Thread.currentThread();
        self.setUncaughtExceptionHandler((thread, thrown) -> uncaught.add(thrown));
        try {
            new RaftReports(PeerFixture.node(throwing(RaftCallback.class, failure)), Runnable::run, fixture.scheduler)
                    .unreachable(PeerHarness.ID);
        } finally {
            self.setUncaughtExceptionHandler(null);
        }
        assertThat(uncaught).containsExactly(failure);
    }

    private Peer peer() {
        return peer(fixture.metrics, RelayHooks.NONE, fixture.executor);
    }

    private void attach(Peer peer, StreamSink to, FrameEncoder encoder) {
        WriterHarness.attach(PeerParts.writer(peer, StreamType.MESSAGE), to, encoder, true);
        rest();
    }

    private void rest() {
        fixture.scheduler.advance(Duration.ofMillis(1));
    }

    private void send(Peer peer, Message... messages) {
        for (Message message : messages) {
            assertThat(send(peer, message)).isTrue();
            rest();
        }
    }

    private static LaneStatus lane(Peer peer, Lane lane) {
        return peer.status().lanes().get(lane);
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldSendAndReceiveWhenMetricsListenerThrows(Throwable failure) {
        assertSendsAndReceives(peer(throwing(PeerListener.class, failure), RelayHooks.NONE, fixture.executor));
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldCloseStreamWhenReadabilityCheckThrows(Throwable failure) {
        RelayHooks broken = throwing(RelayHooks.class, failure);
        RelayHooks hooks = new RelayHooks() {
            @Override
            public CompletionStage<Void> whenReadable(MemberId id, StreamType type) {
                return broken.whenReadable(id, type);
            }
        };
        Peer peer = peer(fixture.metrics, hooks, fixture.executor);
        List<Throwable> causes = new ArrayList<>();

        peer.streams()
                .accept(
                        StreamType.MESSAGE,
                        PeerParts.attachment(peer),
                        new ScriptedInbound(causes::add),
                        Duration.ofSeconds(3))
                .begin();

        assertThat(causes).containsExactly(failure);
    }

    private void assertSendsAndReceives(Peer peer) {
        for (int i = 0; i < 3; i++) {
            ScriptedSink each = new ScriptedSink();
            attach(peer, each, new MessageEncoder());
            send(peer, heartbeat(1), heartbeat(2));
            assertWritten(each, heartbeat(1), heartbeat(2));
            each.failAtOnce();
            send(peer, heartbeat(3));
            assertThat(each.closeCause()).isNotNull();
            assertThat(peer.activeSince()).isEmpty();
        }
        poster.endAtOnce(Poster.Outcome::delivered);
        for (int i = 0; i < 20; i++) {
            send(peer, snapshot(i));
        }
        poster.endAtOnce(outcome -> outcome.failed(new IOException("reset")));
        for (int i = 0; i < 20; i++) {
            send(peer, snapshot(i));
        }
        assertThat(poster.posts()).hasSize(40);
        StreamReceiver receiver = peer.streams()
                .accept(StreamType.MESSAGE, PeerParts.attachment(peer), new ScriptedInbound(), Duration.ofSeconds(3));
        receiver.receive(PeerHarness.frames(heartbeat(7), heartbeat(8)));
        receiver.close(new IOException("reset"));
        assertThat(fixture.raft.processed()).hasSize(2);
        peer.close();
        assertThat(lane(peer, Lane.MESSAGE).attached()).isFalse();
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldRecoverOnNextStreamWhenSinkThrows(Throwable failure) {
        Peer peer = peer();
        StreamSink broken = new StreamSink() {
            @Override
            public void end() {}

            @Override
            public void write(ByteBuffer piece, WriteCompletion completion) {
                Undeclared.raise(failure);
            }

            @Override
            public void close(Throwable cause) {
                Undeclared.raise(failure);
            }
        };
        attach(peer, broken, new MessageEncoder());
        send(peer, heartbeat(1));
        assertThat(lane(peer, Lane.MESSAGE).attached()).isFalse();
        assertThat(lane(peer, Lane.MESSAGE).inDoubt()).isEqualTo(1);
        send(peer, heartbeat(2));

        attach(peer, sink, new MessageEncoder());
        send(peer, heartbeat(3));

        assertWritten(sink, heartbeat(2), heartbeat(3));
        assertThat(fixture.metrics.count("failed", Lane.MESSAGE))
                .as("the write and the close")
                .isEqualTo(2);
    }

    @Test
    void shouldIgnoreCompletionWhenWriteAlreadyThrew() {
        Peer peer = peer();
        List<StreamSink.WriteCompletion> completions = new ArrayList<>();
        attach(
                peer,
                new StreamSink() {
                    @Override
                    public void end() {}

                    @Override
                    public void write(ByteBuffer piece, WriteCompletion completion) {
                        completions.add(completion);
                        throw new IllegalStateException("broken");
                    }

                    @Override
                    public void close(Throwable cause) {}
                },
                new MessageEncoder());
        send(peer, heartbeat(1));
        attach(peer, sink.completeManually(), new MessageEncoder());
        send(peer, heartbeat(2), heartbeat(3));

        completions.forEach(StreamSink.WriteCompletion::succeeded);

        // The writer must ignore the stale completion. Otherwise it would start a second write while the first is still
        // in flight.
        assertThat(sink.writes()).hasSize(1);
        sink.succeed();
        fixture.executor.runAll();
        sink.succeed();
        fixture.executor.runAll();
        assertWritten(sink, heartbeat(2), heartbeat(3));
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldRecoverOnNextStreamWhenEncoderThrows(Throwable failure) {
        Peer peer = peer();
        attach(peer, new ScriptedSink(), new FrameEncoder() {
            @Override
            public void encode(Message message, FrameBuffer out) {
                Undeclared.raise(failure);
            }

            @Override
            public void encodeLinkHeartbeat(FrameBuffer out) {
                Undeclared.raise(failure);
            }
        });
        send(peer, heartbeat(1));
        send(peer, heartbeat(2));

        attach(peer, sink, new MessageEncoder());
        send(peer, heartbeat(3));

        assertWritten(sink, heartbeat(2), heartbeat(3));
        LaneStatus lane = lane(peer, Lane.MESSAGE);
        assertThat(lane.sent()).isEqualTo(lane.delivered() + lane.inDoubt() + 2);
        assertThat(lane.inDoubt()).isEqualTo(1);
        assertThat(lane.queuedMessages()).isZero();
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldPostNextMessageWhenPosterThrows(Throwable failure) {
        Peer peer = peer();
        poster.endAtOnce(outcome -> Undeclared.raise(failure));

        for (int i = 0; i < 20; i++) {
            send(peer, snapshot(i));
        }

        assertThat(poster.posts()).hasSize(20);
        assertThat(lane(peer, Lane.PIPELINE).inDoubt()).isEqualTo(20);
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldDrainOtherLanesWhenOneDrainThrows(Throwable failure) {
        WriteScheduler writeScheduler = new WriteScheduler(fixture.executor, 1, fixture.scheduler);
        List<String> drained = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            writeScheduler.executeUrgent(() -> Undeclared.raise(failure));
            fixture.executor.runAll();
        }

        writeScheduler.executeBulk(() -> drained.add("msgapp"));
        fixture.executor.runAll();

        assertThat(drained).containsExactly("msgapp");
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldKeepCheckingTimeoutsWhenSinkThrows(Throwable failure) {
        Peer peer = peer();
        peer.start();
        StreamSink broken = new StreamSink() {
            @Override
            public void end() {}

            @Override
            public void write(ByteBuffer piece, WriteCompletion completion) {}

            @Override
            public void close(Throwable cause) {
                Undeclared.raise(failure);
            }
        };
        WriterHarness.attach(PeerParts.writer(peer, StreamType.MSGAPP), broken, new MessageEncoder(), true);
        attach(peer, sink, new MessageEncoder());

        fixture.scheduler.advance(Duration.ofMillis(1400));

        assertThat(WriterHarness.framesIn(sink).linkHeartbeats()).isGreaterThanOrEqualTo(2);
        fixture.scheduler.advance(Duration.ofSeconds(1));
        assertThat(lane(peer, Lane.MESSAGE).attached())
                .as("attached after the ack timeout")
                .isFalse();
        assertThat(lane(peer, Lane.MSGAPP).attached())
                .as("attached after the ack timeout")
                .isFalse();
    }

    @Test
    void shouldReportSnapshotOnceWhenMetricsListenerThrows() {
        Peer peer = peer(
                throwing(PeerListener.class, new IllegalStateException("broken")), RelayHooks.NONE, fixture.executor);
        peer.close();

        assertThat(send(peer, TestMessages.snapshot(1))).isFalse();
        fixture.executor.runAll();

        assertThat(fixture.raft.snapshots()).hasSize(1);
    }

    /** Returns a peer whose Raft callback records each method name and then throws. */
    private Peer peerWithThrowingRaft(List<String> calls, Throwable failure) {
        PeerEnvironment defaults = fixture.environment();
        RaftCallback raft = RaftCallback.class.cast(Proxy.newProxyInstance(
                FailureTest.class.getClassLoader(), new Class<?>[] {RaftCallback.class}, (proxy, method, arguments) -> {
                    calls.add(method.getName());
                    throw failure;
                }));
        PeerEnvironment environment = PeerFixture.environment(
                defaults.config(),
                PeerFixture.node(raft),
                fixture.scheduler,
                fixture.executor,
                new Random(1),
                List.of(fixture.metrics),
                RelayHooks.NONE);
        return new Peer(environment, PeerHarness.ID, List.of(PeerHarness.URL), Dialect.PUSH, false, poster);
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldKeepReportingAndSendingWhenReportCallbacksThrow(Throwable failure) {
        List<String> calls = new ArrayList<>();
        Peer peer = peerWithThrowingRaft(calls, failure);
        poster.endAtOnce(outcome -> outcome.failed(new IOException("reset")));

        for (int i = 1; i <= 3; i++) {
            assertThat(send(peer, TestMessages.snapshot(i))).isTrue();
            fixture.executor.runAll();
            fixture.scheduler.advance(Duration.ofSeconds(2));
            fixture.executor.runAll();
        }

        assertThat(calls).filteredOn("reportSnapshot"::equals).hasSize(3);
        assertThat(calls).filteredOn("reportUnreachable"::equals).hasSize(3);
        attach(peer, sink, new MessageEncoder());
        send(peer, heartbeat(1));
        assertWritten(sink, heartbeat(1));
    }

    /** The removal callback runs first. If it throws, the snapshot callback must still be called. */
    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldReportSnapshotWhenRemovalCallbackThrows(Throwable failure) {
        List<String> calls = new ArrayList<>();
        Peer peer = peerWithThrowingRaft(calls, failure);
        poster.endAtOnce(outcome -> outcome.rejected(new RemovedMemberException(PeerHarness.ID, "removed")));

        for (int i = 1; i <= 2; i++) {
            assertThat(send(peer, TestMessages.snapshot(i))).isTrue();
            fixture.executor.runAll();
        }

        assertThat(calls).filteredOn("reportRemoved"::equals).hasSize(1);
        assertThat(calls).filteredOn("reportSnapshot"::equals).hasSize(2);
        assertThat(failedReports.texts())
                .contains(
                        "Raft callback failed while reporting that this member was removed",
                        "Raft callback failed while reporting that a snapshot to peer " + PeerHarness.ID
                                + " ended with FAILURE");
    }

    /** Returns whether the message was queued. */
    private static boolean send(Peer peer, Message message) {
        boolean isQueued = peer.enqueue(Envelope.of(message));
        peer.flush(Envelope.of(message));
        return isQueued;
    }
}
