package dev.rafthttp.internal.peer.send;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingStats;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.PeerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs pairs of writer operations concurrently. The queue is drained on the calling threads, so the writer must be in
 * its final state when both operations have returned.
 */
@Timeout(120)
@Tag("simulation")
class StreamWriterRaceIT {
    private static final int ROUNDS = 5_000;
    private static final int TIMEOUT_SECONDS = 20;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final SystemScheduler scheduler = new SystemScheduler("race-scheduler");
    private final AtomicInteger round = new AtomicInteger();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        threads.shutdownNow();
        scheduler.close();
        assertThat(failures).isEmpty();
    }

    @Test
    void shouldKeepOneStreamWhenTwoStreamsAttachConcurrently() throws Exception {
        StreamWriter writer = writer();
        Message message = TestMessages.heartbeat(1);
        for (int i = 0; i < ROUNDS; i++) {
            ScriptedSink one = new ScriptedSink();
            ScriptedSink two = new ScriptedSink();
            race(
                    () -> WriterHarness.attach(writer, one, new MessageEncoder(), true),
                    () -> WriterHarness.attach(writer, two, new MessageEncoder(), true));
            writer.offer(new QueuedMessage(Envelope.of(message)));
            writer.flush();

            ScriptedSink kept = one.closeCause() == null ? one : two;
            ScriptedSink replaced = kept == one ? two : one;
            assertThat(replaced.closeCause()).as("round %d", i).isNotNull();
            assertThat(kept.closeCause()).as("round %d", i).isNull();
            WriterHarness.assertWritten(kept, message);
        }
    }

    @Test
    void shouldCloseStreamWhenAttachRacesWithClose() throws Exception {
        for (int i = 0; i < ROUNDS; i++) {
            StreamWriter writer = writer();
            ScriptedSink sink = new ScriptedSink();
            race(
                    () -> WriterHarness.attach(writer, sink, new MessageEncoder(), true),
                    () -> writer.close(PeerException.unreachable("removed")));

            assertThat(sink.closeCause()).as("round %d", i).hasMessage("removed");
            assertThat(writer.isUsable()).as("round %d", i).isFalse();
        }
    }

    /** Runs two actions concurrently. The delay between their start times varies from round to round. */
    private void race(Runnable one, Runnable two) throws Exception {
        CyclicBarrier start = new CyclicBarrier(2);
        int gap = round.getAndIncrement() % 64 - 32;
        List<Future<?>> both = new ArrayList<>();
        both.add(threads.submit(() -> runAfter(start, Math.max(0, gap), one)));
        both.add(threads.submit(() -> runAfter(start, Math.max(0, -gap), two)));
        for (Future<?> each : both) {
            each.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    private static @Nullable Void runAfter(CyclicBarrier start, int spins, Runnable action) throws Exception {
        start.await();
        for (int i = 0; i < spins; i++) {
            Thread.onSpinWait();
        }
        action.run();
        return null;
    }

    private StreamWriter writer() {
        return new StreamWriter(
                StreamType.MESSAGE,
                Dialect.PUSH,
                PeerFixture.environment(scheduler, Runnable::run),
                new Mailbox(Runnable::run),
                new RecordingStats(new RecordingCallback(), id -> this::record, scheduler, Runnable::run).path);
    }

    private void record(PeerEvent event) {
        if (event instanceof PeerEvent.StreamFailed stream) {
            failures.add(stream.cause());
        }
    }
}
