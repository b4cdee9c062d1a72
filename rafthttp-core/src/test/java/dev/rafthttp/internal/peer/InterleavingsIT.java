package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.concurrent.Flusher;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the queue and the mailbox with Lincheck's model checker, covering thread interleavings that the
 * single-threaded simulation cannot. Run on JDK 17: Lincheck 3.7 misses races on JDK 25.
 */
@Tag("simulation")
class InterleavingsIT {

    private static final int INTERLEAVINGS = 1_000;
    private static final Envelope FIRST = Envelope.of(TestMessages.heartbeat(1));
    private static final Envelope SECOND = Envelope.of(TestMessages.heartbeat(2));

    /** Runs each task on a new thread. Avoids AssertJ, whose internals Lincheck would also explore. */
    private static final class Threads implements Executor {
        private final Queue<Thread> started = new ConcurrentLinkedQueue<>();

        @Override
        public void execute(Runnable task) {
            Thread thread = new Thread(task);
            thread.start();
            started.add(thread);
        }

        void runAll(Runnable... tasks) {
            for (Runnable task : tasks) {
                execute(task);
            }
            try {
                for (Thread thread = started.poll(); thread != null; thread = started.poll()) {
                    thread.join();
                }
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new AssertionError(message);
        }
    }

    private static MessageQueue queueOf(int maxMessages) {
        return new MessageQueue(MemoryBudget.unlimited(), maxMessages, () -> 0, (envelope, reason) -> {});
    }

    private static void drain(MessageQueue queue, List<Envelope> dequeued) {
        for (var next = queue.poll(0, true, null); next != null; next = queue.poll(0, true, null)) {
            dequeued.add(next.takeMessages().get(0).envelope());
            next.release();
        }
    }

    /**
     * Initializes the classes under test outside the model checker. Lincheck deadlocks if it suspends a thread inside a
     * static initializer while another thread needs the same class.
     */
    @BeforeAll
    static void initializeClasses() {
        MessageQueue queue = queueOf(2);
        queue.offer(new QueuedMessage(FIRST));
        queue.put(new QueuedMessage(SECOND));
        drain(queue, new ArrayList<>());
        new Flusher(new Mailbox(Runnable::run), () -> false).signal();
    }

    @Test
    void shouldRunEventsOnceSeriallyAndInOrder() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            Threads threads = new Threads();
            Mailbox mailbox = new Mailbox(threads);
            // Each event appends a digit without synchronization, so the test detects concurrent events as a lost
            // digit.
            int[] digits = {0};

            threads.runAll(
                    () -> {
                        mailbox.execute(() -> {
                            digits[0] = digits[0] * 10 + 1;
                            mailbox.yieldThread();
                        });
                        mailbox.execute(() -> digits[0] = digits[0] * 10 + 2);
                    },
                    () -> mailbox.executeLater(() -> digits[0] = digits[0] * 10 + 3));

            require(
                    digits[0] == 123 || digits[0] == 132 || digits[0] == 312,
                    "events were lost, repeated or reordered");
        });
    }

    @Test
    void shouldDrainAllMessagesWhenSendersRaceWithFlusher() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            Threads threads = new Threads();
            MessageQueue queue = queueOf(8);
            List<Envelope> dequeued = new ArrayList<>();
            Flusher flusher = new Flusher(new Mailbox(threads), () -> {
                drain(queue, dequeued);
                return false;
            });

            threads.runAll(
                    () -> {
                        queue.offer(new QueuedMessage(FIRST));
                        flusher.signal();
                    },
                    () -> {
                        queue.offer(new QueuedMessage(SECOND));
                        flusher.signalLater();
                    });

            require(dequeued.size() == 2 && queue.messages() == 0 && queue.bytes() == 0, "a wake-up was lost");
        });
    }

    @Test
    void shouldFillQueueExactlyToCapacityWhenSendersRace() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            MessageQueue queue = queueOf(2);
            AtomicInteger admitted = new AtomicInteger();
            Runnable offer = () -> admitted.addAndGet(queue.offer(new QueuedMessage(FIRST)) ? 1 : 0);

            new Threads().runAll(offer, offer, offer);

            require(admitted.get() == 2 && queue.messages() == 2, "queue did not admit exactly 2 messages");
        });
    }

    @Test
    void shouldResumeSourceWhenQueueIsDrainedConcurrently() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            MessageQueue queue = queueOf(1);
            queue.offer(new QueuedMessage(FIRST));
            List<Envelope> dequeued = new ArrayList<>();
            AtomicInteger resumed = new AtomicInteger();
            new Threads()
                    .runAll(
                            () -> queue.put(new QueuedMessage(SECOND)).thenRun(resumed::incrementAndGet),
                            () -> drain(queue, dequeued));
            drain(queue, dequeued);
            require(dequeued.size() == 2 && resumed.get() == 1, "a message was lost, or its source was not resumed");
        });
    }
}
