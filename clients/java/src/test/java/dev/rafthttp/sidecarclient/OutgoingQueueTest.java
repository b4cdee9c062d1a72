package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OutgoingQueueTest {
    private final OutgoingQueue queue = new OutgoingQueue();
    private final List<Envelope> dropped = new ArrayList<>();

    private boolean offer(long index, int bytes) {
        Message message = Message.newBuilder()
                .setTo(2)
                .setIndex(index)
                .setContext(ByteString.copyFrom(new byte[bytes]))
                .build();
        return queue.offer(Envelope.of(message), dropped);
    }

    private static List<Long> indexes(List<Envelope> envelopes) {
        return envelopes.stream().map(each -> each.message().getIndex()).toList();
    }

    @Test
    void shouldDropWhatDoesNotFit() throws InterruptedException {
        for (int i = 0; i <= OutgoingQueue.MAX_MESSAGES; i++) {
            offer(i, 0);
        }
        queue.take(1);
        offer(-1, 0);

        assertThat(indexes(dropped)).containsExactly((long) OutgoingQueue.MAX_MESSAGES);
    }

    @Test
    void shouldGiveMessagesInOrderAndNoMoreThanAskedFor() throws InterruptedException {
        for (int i = 0; i < 10; i++) {
            offer(i, 1000);
        }

        assertThat(indexes(queue.take(2500))).containsExactly(0L, 1L, 2L);
        assertThat(indexes(queue.take(Integer.MAX_VALUE))).startsWith(3L).hasSize(7);
    }

    @Test
    void shouldWakeTheWriterAndTakeNothingWhenItIsClosed() {
        FutureTask<List<Envelope>> waiting = new FutureTask<>(() -> queue.take(1));
        new Thread(waiting).start();

        assertThat(queue.close()).isZero();

        assertThat(waiting).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(List.of());
        assertThat(offer(1, 0)).isFalse();
    }

    @Test
    void shouldCountWhatItDropsWhenItIsClosed() {
        offer(1, 0);
        offer(2, 0);

        assertThat(queue.close()).isEqualTo(2);
        assertThat(queue.close()).isZero();
    }
}
