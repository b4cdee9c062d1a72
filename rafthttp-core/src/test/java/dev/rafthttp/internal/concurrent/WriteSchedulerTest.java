package dev.rafthttp.internal.concurrent;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.send.WriterHarness.assertWritten;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.send.WriterHarness;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.ManualExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WriteSchedulerTest {
    private static final VirtualScheduler CLOCK = new VirtualScheduler();
    private static final long SECOND = 1_000_000_000;
    private static final long NOW = CLOCK.nanoTime();

    private final ManualExecutor executor = new ManualExecutor();
    private final WriteScheduler writeScheduler = new WriteScheduler(executor, 2, CLOCK);
    private final List<Integer> drained = new ArrayList<>();

    @Test
    void shouldLimitConsecutiveInlineWrites() {
        for (int lane = 0; lane < WriteScheduler.MAX_SENDER_WRITES; lane++) {
            assertThat(writeScheduler.tryWriteInline(NOW + lane)).isTrue();
        }

        assertThat(writeScheduler.tryWriteInline(NOW + WriteScheduler.MAX_SENDER_WRITES))
                .isFalse();
    }

    @Test
    void shouldDenyInlineWritesWhileSchedulerIsBusy() {
        exhaust();

        long later = NOW;
        for (int i = 0; i < 10; i++) {
            later += WriteScheduler.BUSY_WITHIN_NANOS - 1;
            assertThat(writeScheduler.tryWriteInline(later)).isFalse();
            writeScheduler.wrote(later);
        }
    }

    @Test
    void shouldAllowInlineWritesAgainAfterIdlePeriod() {
        exhaust();
        writeScheduler.wrote(NOW + 7);

        assertThat(writeScheduler.tryWriteInline(NOW + 7 + WriteScheduler.BUSY_WITHIN_NANOS - 1))
                .isFalse();
        assertThat(writeScheduler.tryWriteInline(NOW + 7 + WriteScheduler.BUSY_WITHIN_NANOS))
                .isTrue();
    }

    @Test
    void shouldBatchWritesWhenSenderFansOutToManyPeers() {
        PeerFixture fixture = new PeerFixture();
        PeerEnvironment environment = fixture.environment();
        List<Peer> peers = new ArrayList<>();
        List<ScriptedSink> sinks = new ArrayList<>();
        for (int i = 0; i < WriteScheduler.MAX_SENDER_WRITES + 2; i++) {
            Peer peer = new Peer(
                    environment,
                    new MemberId(100 + i),
                    List.of(PeerHarness.URL),
                    Dialect.PUSH,
                    false,
                    new ScriptedPoster());
            ScriptedSink sink = new ScriptedSink();
            WriterHarness.attach(PeerParts.writer(peer, StreamType.MESSAGE), sink, new MessageEncoder(), true);
            fixture.scheduler.advance(Duration.ofMillis(1));
            peers.add(peer);
            sinks.add(sink);
        }

        peers.forEach(peer -> peer.send(Envelope.of(heartbeat(1))));
        peers.forEach(peer -> peer.send(Envelope.of(heartbeat(2))));
        List<Integer> bySender =
                sinks.stream().map(sink -> sink.writes().size()).toList();
        fixture.executor.runAll();

        assertThat(bySender).containsExactly(1, 1, 1, 1, 1, 1, 1, 1, 0, 0);
        assertThat(sinks.get(WriteScheduler.MAX_SENDER_WRITES).writes()).hasSize(1);
        sinks.forEach(sink -> assertWritten(sink, heartbeat(1), heartbeat(2)));
    }

    @Test
    void shouldLimitDrainThreads() {
        for (int i = 0; i < 10; i++) {
            int lane = i;
            writeScheduler.executeBulk(() -> drained.add(lane));
        }

        assertThat(executor.pending()).isEqualTo(2);
        executor.runAll();
        assertThat(drained).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
    }

    @Test
    void shouldPrioritizeMessageLanesWithoutStarvingMsgAppLanes() {
        int msgAppLane = -1;
        writeScheduler.executeBulk(() -> drained.add(msgAppLane));
        for (int i = 0; i <= WriteScheduler.MAX_CONSECUTIVE_URGENT; i++) {
            int lane = i;
            writeScheduler.executeUrgent(() -> drained.add(lane));
        }

        executor.runAll();

        assertThat(drained.subList(0, WriteScheduler.MAX_CONSECUTIVE_URGENT))
                .containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
        assertThat(drained.subList(WriteScheduler.MAX_CONSECUTIVE_URGENT, drained.size()))
                .containsExactly(msgAppLane, WriteScheduler.MAX_CONSECUTIVE_URGENT);
    }

    @Test
    @ExpectedErrors("IllegalStateException: broken")
    void shouldContinueWhenDrainThrows() {
        writeScheduler.executeBulk(() -> {
            throw new IllegalStateException("broken");
        });
        writeScheduler.executeBulk(() -> drained.add(1));

        executor.runAll();
        writeScheduler.executeBulk(() -> drained.add(2));
        executor.runAll();

        assertThat(drained).containsExactly(1, 2);
    }

    @Test
    void shouldRunEveryDrainWhenSubmittedConcurrently() {
        int senders = 4;
        int each = 50_000;
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            WriteScheduler real = new WriteScheduler(threads, 2, CLOCK);
            AtomicInteger count = new AtomicInteger();
            for (int i = 0; i < senders; i++) {
                threads.execute(() -> {
                    for (int j = 0; j < each; j++) {
                        Executor kind = j % 2 == 0 ? real::executeUrgent : real::executeBulk;
                        kind.execute(count::incrementAndGet);
                    }
                });
            }
            await().untilAsserted(() -> assertThat(count).hasValue(senders * each));
        } finally {
            threads.shutdownNow();
        }
    }

    private void exhaust() {
        for (int lane = 0; lane < WriteScheduler.MAX_SENDER_WRITES; lane++) {
            writeScheduler.tryWriteInline(NOW);
        }
    }

    @Test
    void shouldDenyInlineWritesWhileManyDrainsAreQueued() {
        for (int lane = 0; lane <= WriteScheduler.MAX_SENDER_WRITES; lane++) {
            assertThat(writeScheduler.tryWriteInline(NOW + lane * SECOND)).isTrue();
            writeScheduler.executeBulk(() -> {});
        }

        assertThat(writeScheduler.tryWriteInline(NOW + 100 * SECOND)).isFalse();
        executor.runAll();
        assertThat(writeScheduler.tryWriteInline(NOW + 100 * SECOND)).isTrue();
    }
}
