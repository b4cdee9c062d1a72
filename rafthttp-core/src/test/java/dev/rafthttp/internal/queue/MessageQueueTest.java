package dev.rafthttp.internal.queue;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.memory.DecoderMemory;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MessageQueueTest {
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(64 * MIB);
    private final List<DropReason> drops = new ArrayList<>();
    private final MessageQueue queue = new MessageQueue(budget, 8, () -> 0, (envelope, reason) -> drops.add(reason));

    private static QueuedMessage queued(Message message) {
        return new QueuedMessage(Envelope.of(message));
    }

    private MessageQueue.Dequeued poll(int targetBytes) {
        return Objects.requireNonNull(queue.poll(targetBytes, true, null));
    }

    private static List<Message> messagesOf(MessageQueue.Dequeued dequeued) {
        return dequeued.takeMessages().stream()
                .map(each -> each.envelope().message())
                .toList();
    }

    @Test
    void shouldDequeueUrgentMessagesFirst() {
        Stream.of(app(1), heartbeat(1), app(2), heartbeat(2)).forEach(message -> queue.offer(queued(message)));

        assertThat(messagesOf(poll(MIB))).containsExactly(heartbeat(1), heartbeat(2), app(1), app(2));
    }

    @Test
    void shouldKeepAbortedWriteFromStreamsUntilWriterReleasesIt() {
        DecoderMemory.Reservation stream = budget.reserveForStream(StreamType.MSGAPP, () -> {});
        queue.offer(queued(app(1, 8 * MIB)));
        MessageQueue.Dequeued writing = Objects.requireNonNull(queue.poll(0, true, cause -> {}));
        budget.charge(52 * MIB);

        queue.abortWrites();
        assertThat(budget.usedBytes()).isEqualTo(52 * MIB);
        assertThat(stream.tryReserve(16 * MIB, 0)).isFalse();

        writing.release();
        assertThat(stream.tryReserve(16 * MIB, 0)).isTrue();
    }

    @Test
    void shouldAcceptHeartbeatWhenBulkFlowIsFull() {
        IntStream.range(0, 9).forEach(index -> queue.offer(queued(app(index))));

        assertThat(drops).containsExactly(DropReason.QUEUE_FULL);
        assertThat(queue.offer(queued(heartbeat(1)))).isTrue();
    }

    @Test
    void shouldNotCountPauseAsStall() {
        AtomicLong now = new AtomicLong();
        MessageQueue paused = new MessageQueue(budget, 8, now::get, (envelope, reason) -> {});
        paused.offer(queued(app(1)));

        paused.recordPause(TimeUnit.SECONDS.toNanos(2));
        now.set(TimeUnit.SECONDS.toNanos(2));
        assertThat(paused.usage().stalledMillis()).isZero();
        now.set(TimeUnit.SECONDS.toNanos(3));
        assertThat(paused.usage().stalledMillis()).isEqualTo(1000);
        paused.close(null);
    }

    @Test
    void shouldDequeueLargeMessageAlone() {
        Stream.of(app(1), app(2, 10_000), app(3)).forEach(message -> queue.offer(queued(message)));

        assertThat(Stream.generate(() -> poll(1_000).count()).limit(3)).containsExactly(1, 1, 1);
    }

    @Test
    void shouldReserveMemoryUntilBatchIsReleased() {
        queue.offer(queued(app(1, MIB)));
        MessageQueue.Dequeued dequeued = poll(0);
        assertThat(budget.usedBytes()).isGreaterThan(MIB);

        dequeued.release();
        dequeued.release();

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldChargeSmallEntriesOnceWhenMessageAlsoHasLargeEntry() {
        Message.Builder mixed = app(1, 40_000).toBuilder()
                .addAllEntries(Collections.nCopies(100, app(1, 10_000).getEntries(0)));

        queue.offer(queued(mixed.build()));

        assertThat(budget.usedBytes()).isBetween(1_040_000L, 1_100_000L);
    }

    @Test
    void shouldPauseSourceUntilQueuedMessagesAreWritten() {
        assertThat(queue.put(queued(app(1, 3 * MIB)))).isCompleted();
        CompletionStage<Void> paused = queue.put(queued(app(2, 3 * MIB)));
        assertThat(queue.put(queued(heartbeat(1)))).isCompleted();

        MessageQueue.Dequeued dequeued = poll(Integer.MAX_VALUE);
        assertThat(paused).isNotDone();

        dequeued.release();
        assertThat(paused).isCompleted();
    }

    @Test
    void shouldResumeSourceWhenMessageIsDropped() {
        CompletionStage<Void> paused = queue.put(queued(app(1, 5 * MIB)));

        queue.dropQueued(1);

        assertThat(paused).isCompleted();
        assertThat(drops).containsExactly(DropReason.MEMORY_LIMIT);
    }

    @Test
    void shouldNotDropLosslessMessageUnderMemoryPressure() {
        budget.charge(budget.maxBytes());

        queue.putLossless(queued(app(1, MIB)));

        assertThat(drops).isEmpty();
        assertThat(queue.messages()).isOne();
    }

    @Test
    void shouldDropAllMessagesWhenClosed() {
        CompletionStage<Void> paused = queue.putLossless(queued(app(1, 5 * MIB)));

        queue.close(new IOException("closed"));

        assertThat(queue.offer(queued(app(2)))).isFalse();
        assertThat(paused).isCompletedExceptionally();
        assertThat(drops).containsExactly(DropReason.CLOSED, DropReason.CLOSED);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldAccountForEveryMessageWhenQueuesCompeteForMemory() {
        MemoryBudget small = new MemoryBudget(MIB);
        AtomicInteger ended = new AtomicInteger();
        Message message = app(1, 20_000);

        List<CompletableFuture<Void>> senders = Stream.generate(() -> CompletableFuture.runAsync(
                        () -> {
                            var own = new MessageQueue(
                                    small, 64, System::nanoTime, (envelope, reason) -> ended.incrementAndGet());
                            for (int i = 0; i < 10_000; i++) {
                                own.offer(queued(message));
                                MessageQueue.Dequeued dequeued = i % 2 == 0 ? own.poll(0, true, cause -> {}) : null;
                                if (dequeued != null) {
                                    ended.addAndGet(dequeued.count());
                                    dequeued.release();
                                }
                            }
                            own.close(null);
                        },
                        task -> new Thread(task).start()))
                .limit(4)
                .toList();
        senders.forEach(CompletableFuture::join);

        assertThat(ended).hasValue(40_000);
        assertThat(small.usedBytes()).isZero();
    }
}
