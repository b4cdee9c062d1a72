package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import org.junit.jupiter.api.Test;

class QueueAgeTest {
    private final MessageQueue queue =
            new MessageQueue(MemoryBudget.unlimited(), 16, () -> 0, (envelope, reason) -> {});
    private final QueueAge age = new QueueAge(queue);

    private void offer() {
        queue.offer(new QueuedMessage(Envelope.of(app(1))));
    }

    private void dequeue(int messages) {
        for (int i = 0; i < messages; i++) {
            queue.poll(0, true, null);
        }
    }

    @Test
    void shouldBeZeroWhenQueueIsEmpty() {
        assertThat(age.at(5)).isZero();
        offer();
        dequeue(1);

        assertThat(age.at(100)).isZero();
        assertThat(age.at(200)).isZero();
    }

    @Test
    void shouldGrowWhileOldestMessageIsQueued() {
        offer();
        assertThat(age.at(100)).isZero();
        offer();

        assertThat(age.at(130)).isEqualTo(30);
        assertThat(age.at(190)).isEqualTo(90);
    }

    @Test
    void shouldNotGrowWhenQueueKeepsDraining() {
        offer();
        for (int now = 100; now < 1_000; now += 100) {
            assertThat(age.at(now)).isZero();
            offer();
            dequeue(1);
        }
    }

    @Test
    void shouldMeasureAgeFromFirstSampleAfterEnqueue() {
        offer();
        offer();
        age.at(100);
        offer();
        dequeue(1);
        assertThat(age.at(200)).isEqualTo(100);
        dequeue(1);

        assertThat(age.at(300)).isZero();
        assertThat(age.at(400)).isEqualTo(100);
    }

    @Test
    void shouldIncludeUrgentMessages() {
        queue.offer(new QueuedMessage(Envelope.of(heartbeat(1))));
        age.at(100);

        assertThat(age.at(200)).isEqualTo(100);
    }
}
