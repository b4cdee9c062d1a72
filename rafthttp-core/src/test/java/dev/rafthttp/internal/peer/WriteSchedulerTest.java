package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.WriterBench.assertWritten;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.testkit.ManualExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WriteSchedulerTest {
    private static final long NOW = 1_000_000_000;

    private final ManualExecutor executor = new ManualExecutor();
    private final WriteScheduler writeScheduler = new WriteScheduler(executor, 2, NOW);
    private final List<Integer> drained = new ArrayList<>();

    @Test
    void shouldLetASenderWriteToAFewLanesInARowWhenNothingWasWrittenBefore() {
        for (int lane = 0; lane < WriteScheduler.SENDERS_WRITES; lane++) {
            assertThat(writeScheduler.letSenderWrite(NOW + lane)).isTrue();
        }

        assertThat(writeScheduler.letSenderWrite(NOW + WriteScheduler.SENDERS_WRITES))
                .isFalse();
    }

    @Test
    void shouldLetNoSenderWriteAgainWhileOthersWrite() {
        exhaust();

        long later = NOW;
        for (int i = 0; i < 10; i++) {
            later += StreamWriter.BUSY_WITHIN_NANOS - 1;
            assertThat(writeScheduler.letSenderWrite(later)).isFalse();
            writeScheduler.wrote(later);
        }
    }

    @Test
    void shouldLetASenderWriteAgainWhenNothingWasWrittenForAWhile() {
        exhaust();
        writeScheduler.wrote(NOW + 7);

        assertThat(writeScheduler.letSenderWrite(NOW + 7 + StreamWriter.BUSY_WITHIN_NANOS - 1))
                .isFalse();
        assertThat(writeScheduler.letSenderWrite(NOW + 7 + StreamWriter.BUSY_WITHIN_NANOS))
                .isTrue();
    }

    @Test
    void shouldGatherBatchesWhenASenderGoesRoundManyPeers() {
        PeerFixture fixture = new PeerFixture();
        PeerEnvironment environment = fixture.environment();
        List<Peer> peers = new ArrayList<>();
        List<ScriptedSink> sinks = new ArrayList<>();
        for (int i = 0; i < WriteScheduler.SENDERS_WRITES + 2; i++) {
            Peer peer = new Peer(
                    environment,
                    new MemberId(100 + i),
                    List.of(PeerBench.URL),
                    Dialect.PUSH,
                    false,
                    new ScriptedPoster());
            ScriptedSink sink = new ScriptedSink();
            peer.writer(StreamType.MESSAGE).attach(sink, new MessageEncoder(), true);
            fixture.scheduler.advance(Duration.ofMillis(1));
            peers.add(peer);
            sinks.add(sink);
        }

        peers.forEach(peer -> peer.send(heartbeat(1)));
        peers.forEach(peer -> peer.send(heartbeat(2)));
        List<Integer> bySender =
                sinks.stream().map(sink -> sink.writes().size()).toList();
        fixture.executor.runAll();

        assertThat(bySender).containsExactly(1, 1, 1, 1, 1, 1, 1, 1, 0, 0);
        assertThat(sinks.get(WriteScheduler.SENDERS_WRITES).writes()).hasSize(1);
        sinks.forEach(sink -> assertWritten(sink, heartbeat(1), heartbeat(2)));
    }

    @Test
    void shouldWakeOneThreadForAsManyLanesAsItMayWhenAnotherIsNotNeeded() {
        writeScheduler.execute(
                StreamType.MSGAPP, () -> writeScheduler.execute(StreamType.MSGAPP, () -> drained.add(2)));

        executor.runNext();

        assertThat(drained).containsExactly(2);
        assertThat(executor.pending()).isZero();
    }

    @Test
    void shouldWakeNoMoreThreadsThanItMay() {
        for (int i = 0; i < 10; i++) {
            int lane = i;
            writeScheduler.execute(StreamType.MSGAPP, () -> drained.add(lane));
        }

        assertThat(executor.pending()).isEqualTo(2);
        executor.runAll();
        assertThat(drained).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
    }

    @Test
    void shouldDrainMessageLanesBeforeMsgAppLanesButStarveNone() {
        int msgAppLane = -1;
        writeScheduler.execute(StreamType.MSGAPP, () -> drained.add(msgAppLane));
        for (int i = 0; i <= WriteScheduler.MESSAGE_LANES_IN_A_ROW; i++) {
            int lane = i;
            writeScheduler.execute(StreamType.MESSAGE, () -> drained.add(lane));
        }

        executor.runAll();

        assertThat(drained.subList(0, WriteScheduler.MESSAGE_LANES_IN_A_ROW))
                .containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
        assertThat(drained.subList(WriteScheduler.MESSAGE_LANES_IN_A_ROW, drained.size()))
                .containsExactly(msgAppLane, WriteScheduler.MESSAGE_LANES_IN_A_ROW);
    }

    @Test
    void shouldGoOnWhenADrainFails() {
        writeScheduler.execute(StreamType.MSGAPP, () -> {
            throw new IllegalStateException("broken");
        });
        writeScheduler.execute(StreamType.MSGAPP, () -> drained.add(1));

        executor.runAll();
        writeScheduler.execute(StreamType.MSGAPP, () -> drained.add(2));
        executor.runAll();

        assertThat(drained).containsExactly(1, 2);
    }

    @Test
    void shouldForgetNoLaneWhenManySendersHandOverAtOnce() {
        int senders = 4;
        int each = 50_000;
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            WriteScheduler real = new WriteScheduler(threads, 2, NOW);
            AtomicInteger count = new AtomicInteger();
            for (int i = 0; i < senders; i++) {
                threads.execute(() -> {
                    for (int j = 0; j < each; j++) {
                        real.execute(j % 2 == 0 ? StreamType.MESSAGE : StreamType.MSGAPP, count::incrementAndGet);
                    }
                });
            }
            await().untilAsserted(() -> assertThat(count).hasValue(senders * each));
        } finally {
            threads.shutdownNow();
        }
    }

    private void exhaust() {
        for (int lane = 0; lane < WriteScheduler.SENDERS_WRITES; lane++) {
            writeScheduler.letSenderWrite(NOW);
        }
    }

    @Test
    void shouldLetNoSenderWriteAfterAPauseWhileManyLanesWait() {
        for (int lane = 0; lane <= WriteScheduler.SENDERS_WRITES; lane++) {
            assertThat(writeScheduler.letSenderWrite(NOW * (lane + 1))).isTrue();
            writeScheduler.execute(StreamType.MSGAPP, () -> {});
        }

        assertThat(writeScheduler.letSenderWrite(100 * NOW)).isFalse();
        executor.runAll();
        assertThat(writeScheduler.letSenderWrite(100 * NOW)).isTrue();
    }

    /** A peer whose message lane has several batches, and waits between many other lanes. */
    private static final class Backlog {
        private static final int MESSAGES = 20;

        private final PeerFixture fixture = new PeerFixture();
        private final ScriptedSink sink = new ScriptedSink();
        private final List<Message> sent = new ArrayList<>();
        private final List<Integer> writesBeforeOthers = new ArrayList<>();

        Backlog() {
            PeerEnvironment environment = fixture.environment();
            Peer peer = new Peer(
                    environment, PeerBench.ID, List.of(PeerBench.URL), Dialect.PUSH, false, new ScriptedPoster());
            peer.writer(StreamType.MESSAGE).attach(sink, new MessageEncoder(), true);
            peer.start();
            // The lane is busy after the first message, and so the others are left to the writeScheduler.
            for (int i = 1; i <= MESSAGES; i++) {
                Message large = heartbeat(i).toBuilder()
                        .setContext(ByteString.copyFrom(new byte[16_000]))
                        .build();
                sent.add(large);
                peer.send(large);
            }
            for (int lane = 0; lane <= WriteScheduler.SENDERS_WRITES; lane++) {
                environment
                        .writeScheduler()
                        .execute(
                                StreamType.MESSAGE,
                                () -> writesBeforeOthers.add(sink.writes().size()));
            }
            assertThat(sink.writes()).hasSize(1);
        }

        void drain() {
            fixture.executor.runAll();
            assertThat(sink.decodedBy(new MessageDecoder(FrameLimits.DEFAULT, MemoryBudget.unlimited()))
                            .messages())
                    .isEqualTo(sent);
        }
    }

    @Test
    void shouldGiveALaneOneWritePerTurnWhileManyLanesWait() {
        Backlog backlog = new Backlog();

        backlog.drain();

        assertThat(backlog.writesBeforeOthers).containsOnly(2);
    }

    @Test
    void shouldWriteALaneBeforeItsPeerGivesUpWhenNoDrainerReachesIt() {
        Backlog backlog = new Backlog();

        backlog.fixture.scheduler.advance(Duration.ofMillis(400));
        assertThat(backlog.sink.writes()).hasSize(1);
        backlog.fixture.scheduler.advance(Duration.ofMillis(300));
        assertThat(backlog.sink.writes()).hasSize(2);
        backlog.fixture.scheduler.advance(Duration.ofMillis(600));
        assertThat(backlog.sink.writes()).hasSize(3);

        backlog.drain();
    }
}
