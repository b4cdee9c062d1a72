package dev.rafthttp.internal.peer.send;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.context.StreamSink.WriteCompletion;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.TransportListener;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.Level;

/**
 * Verifies that each message is either written exactly once, in order, or counted as lost. Several threads send
 * concurrently while streams randomly fail or are replaced.
 */
@Timeout(120)
class StreamWriterStressIT {
    private static final int SENDERS = 4;
    private static final int MESSAGES_PER_SENDER = 50_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ExecutorService network = Executors.newFixedThreadPool(2);
    private final SystemScheduler scheduler = new SystemScheduler("stress-scheduler");
    private final CountingStats stats = new CountingStats(scheduler);
    private final PeerEnvironment environment = PeerFixture.environment(scheduler, threads);
    private final Mailbox mailbox = new Mailbox(environment.writeScheduler()::executeUrgent);
    private final StreamWriter writer =
            new StreamWriter(StreamType.MESSAGE, Dialect.PUSH, environment, mailbox, stats.path);

    @AfterEach
    void stop() {
        threads.shutdownNow();
        network.shutdownNow();
        scheduler.close();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {11, 12, 13, 14})
    void shouldAccountForEveryMessageWhenStreamsFailRandomly(long seed) throws Exception {
        SplittableRandom seeds = new SplittableRandom(seed);
        attach(new RandomSink(seeds.split(), 0));
        AtomicInteger senders = new AtomicInteger(SENDERS);
        List<Future<?>> tasks = new ArrayList<>();
        for (int sender = 0; sender < SENDERS; sender++) {
            int number = sender;
            SplittableRandom random = seeds.split();
            tasks.add(threads.submit(() -> {
                for (int i = 0; i < MESSAGES_PER_SENDER; i++) {
                    send(number, i, random);
                }
                senders.decrementAndGet();
            }));
        }
        // On a busy machine, the faults could otherwise replace every stream before its first write.
        await().atMost(TIMEOUT).pollInterval(Duration.ofNanos(50_000)).until(() -> stats.count(Outcome.WRITTEN) > 0);
        for (int i = 0; i < 2; i++) {
            SplittableRandom random = seeds.split();
            tasks.add(threads.submit(() -> {
                while (senders.get() > 0) {
                    injectFault(random);
                }
            }));
        }
        for (Future<?> task : tasks) {
            task.get();
        }

        attach(new RandomSink(seeds.split(), 0));
        await().atMost(TIMEOUT).until(() -> writer.status().queuedMessages() == 0);
        writer.close(PeerException.unreachable("test finished"));
        // An earlier fault also leaves the lane unusable and empty, while the events for its drops are still to come.
        CompletableFuture.runAsync(() -> {}, mailbox::execute).get();
        await().atMost(TIMEOUT).until(() -> !writer.isUsable() && isSettled());

        stats.assertEveryMessageAccountedFor(SENDERS * MESSAGES_PER_SENDER);
        assertThat(writer.status().queuedBytes()).as("bytes queued").isZero();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {21, 22})
    void shouldDrainQueueWithoutExtraSignalWhenSendersPause(long seed) throws Exception {
        SplittableRandom seeds = new SplittableRandom(seed);
        attach(new RandomSink(seeds.split(), 0));
        int[] next = new int[SENDERS];
        while (next[0] < MESSAGES_PER_SENDER) {
            List<Future<?>> burst = new ArrayList<>();
            for (int sender = 0; sender < SENDERS; sender++) {
                int number = sender;
                int first = next[sender];
                int last = Math.min(MESSAGES_PER_SENDER, first + 1 + seeds.nextInt(200));
                next[sender] = last;
                SplittableRandom random = seeds.split();
                burst.add(threads.submit(() -> {
                    for (int i = first; i < last; i++) {
                        send(number, i, random);
                    }
                }));
            }
            for (Future<?> sender : burst) {
                sender.get();
            }
            int sent = Arrays.stream(next).sum();
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofNanos(50_000))
                    .until(() -> stats.count(Outcome.WRITTEN) == sent);
        }

        assertThat(stats.violations).isEmpty();
        assertThat(writer.status().sent()).isEqualTo(Arrays.stream(next).sum());
    }

    private void send(int sender, int number, SplittableRandom random) {
        boolean urgent = random.nextInt(4) > 0;
        Message.Builder message = Message.newBuilder()
                .setType(urgent ? MessageType.MsgHeartbeat : MessageType.MsgProp)
                .setFrom(1)
                .setTo(2)
                .setTerm(sender)
                .setIndex(number);
        if (random.nextInt(5000) == 0) {
            // Add an entry that is large enough to span several writes.
            message.addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[300_000])));
        }
        Message built = message.build();
        if (!writer.offer(new QueuedMessage(Envelope.of(built)))) {

            Thread.yield();
        }
        writer.flush();
    }

    private void injectFault(SplittableRandom random) {
        switch (random.nextInt(8)) {
            case 0, 1, 2 -> attach(new RandomSink(random.split(), 200));
            case 3 -> {
                writer.dialFailed(null);
                attach(new RandomSink(random.split(), 200));
            }
            case 4 -> {
                RandomSink sink = stats.lastSink;
                OutboundStream stream = sink == null ? null : sink.stream;
                if (stream != null) {
                    stream.close(new IOException("connection reset"));
                }
            }
            default -> writer.tick(scheduler.nanoTime(), true, false);
        }
        pause(random);
    }

    /** Spins briefly so that the current stream can write some messages. */
    private static void pause(SplittableRandom random) {
        long until = System.nanoTime() + random.nextInt(400_000);
        while (System.nanoTime() < until) {
            Thread.onSpinWait();
        }
    }

    private void attach(RandomSink sink) {
        stats.lastSink = sink;
        sink.stream = WriterHarness.attach(writer, sink, new MessageEncoder(), true);
    }

    private boolean isSettled() {
        LaneStatus status = writer.status();
        return status.sent() == status.delivered() + status.inDoubt();
    }

    private enum Outcome {
        UNKNOWN,
        WRITTEN,
        DROPPED
    }

    /** Records each message's outcome and any invariant violations. */
    private static final class CountingStats {
        private final PeerEvents path;
        private final AtomicIntegerArray outcomes = new AtomicIntegerArray(SENDERS * MESSAGES_PER_SENDER);
        private final AtomicIntegerArray counts = new AtomicIntegerArray(Outcome.values().length);
        private final Queue<String> violations = new ConcurrentLinkedQueue<>();
        private volatile @Nullable RandomSink lastSink;

        // Guarded by this.
        private final int[][] lastWritten = new int[SENDERS][2];

        CountingStats(Scheduler scheduler) {
            path = new PeerEvents(
                    TestConfig.of(new MemberId(1), new ClusterId(1)).build(),
                    new MemberId(2),
                    Dialect.PUSH,
                    new Listeners(List.<TransportListener>of(id -> this::record), scheduler),
                    new RaftReports(PeerFixture.node(new RecordingCallback()), Runnable::run, scheduler),
                    scheduler,
                    Level.WARN,
                    false);
            for (int[] last : lastWritten) {
                Arrays.fill(last, -1);
            }
        }

        void settle(Message message, Outcome outcome) {
            int id = (int) (message.getTerm() * MESSAGES_PER_SENDER + message.getIndex());
            if (outcomes.compareAndSet(id, Outcome.UNKNOWN.ordinal(), outcome.ordinal())) {
                counts.incrementAndGet(outcome.ordinal());
            } else {
                violations.add(TestMessages.label(message) + " of sender " + message.getTerm() + " is " + outcome
                        + " and was " + Outcome.values()[outcomes.get(id)]);
            }
        }

        synchronized void written(Message message) {
            settle(message, Outcome.WRITTEN);
            int[] last = lastWritten[(int) message.getTerm()];
            int messageClass = message.getType() == MessageType.MsgHeartbeat ? 0 : 1;
            int number = (int) message.getIndex();
            if (number <= last[messageClass]) {
                violations.add(TestMessages.label(message) + " of sender " + message.getTerm() + " was written after "
                        + last[messageClass]);
            }
            last[messageClass] = number;
        }

        int count(Outcome outcome) {
            return counts.get(outcome.ordinal());
        }

        void assertEveryMessageAccountedFor(int messages) {
            assertThat(violations).isEmpty();
            long known = count(Outcome.WRITTEN) + count(Outcome.DROPPED);
            assertThat(messages - known)
                    .as("messages lost in failed writes")
                    .isEqualTo(path.stats().status(Lane.MESSAGE, false, 0, 0, 0).sent() - count(Outcome.WRITTEN));
        }

        private void record(PeerEvent event) {
            if (event instanceof PeerEvent.Dropped drop) {
                settle(drop.envelope().message(), Outcome.DROPPED);
            } else if (event instanceof PeerEvent.StreamFailed
                    || (event instanceof PeerEvent.StreamClosed stream
                            && String.valueOf(stream.cause().getMessage()).startsWith("invalid acknowledgement"))) {
                violations.add(event.toString());
            }
        }
    }

    /**
     * A sink that randomly chooses whether each write succeeds synchronously, succeeds asynchronously or fails. It
     * acknowledges successful writes.
     */
    private final class RandomSink implements StreamSink, FrameDecoder.FrameSink {
        private final SplittableRandom random;
        private final int failOneIn;
        private final FrameDecoder decoder = new MessageDecoder(FrameLimits.DEFAULT);
        private volatile @Nullable OutboundStream stream;
        private long delivered;

        // Guarded by this.
        private @Nullable WriteCompletion inFlight;
        private @Nullable ByteBuffer piece;
        private @Nullable Throwable closeCause;

        /** Creates a sink that fails one in {@code failOneIn} writes. If {@code failOneIn} is 0, no write fails. */
        RandomSink(SplittableRandom random, int failOneIn) {
            this.random = random;
            this.failOneIn = failOneIn;
        }

        @Override
        public void end() {}

        @Override
        public void write(ByteBuffer bytes, WriteCompletion completion) {
            Throwable failure;
            synchronized (this) {
                if (inFlight != null) {
                    stats.violations.add("overlapping writes");
                }
                failure = closeCause;
                if (failure == null) {
                    inFlight = completion;
                    piece = bytes;
                }
            }
            if (failure != null) {
                completion.failed(failure);
            } else if (failOneIn > 0 && random.nextInt(failOneIn) == 0) {
                fail(new IOException("broken pipe"));
            } else if (random.nextInt(3) == 0) {
                network.execute(this::succeed);
            } else {
                succeed();
            }
        }

        private void succeed() {
            WriteCompletion completion;
            synchronized (this) {
                // Decode while holding the lock, so that no data is read after the stream has been closed.
                if (piece != null) {
                    decoder.decode(piece, this);
                }
                completion = inFlight;
                inFlight = null;
                piece = null;
            }
            if (completion != null) {
                OutboundStream self = stream;
                if (self != null) {
                    self.acknowledged(new Acknowledgement(delivered, 0, 0));
                }
                completion.succeeded();
            }
        }

        private void fail(Throwable cause) {
            WriteCompletion completion;
            synchronized (this) {
                completion = inFlight;
                inFlight = null;
                piece = null;
            }
            if (completion != null) {
                completion.failed(cause);
            }
        }

        @Override
        public void close(Throwable cause) {
            synchronized (this) {
                closeCause = cause;
            }
            fail(cause);
        }

        @Override
        public boolean message(Message message, int encodedBytes) {
            delivered++;
            stats.written(message);
            return true;
        }

        @Override
        public void linkHeartbeat() {}
    }
}
