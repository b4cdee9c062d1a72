package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What the simulation cannot see on its one thread: the queue and the mailbox under the interleavings of several, which Lincheck's
 * model checker explores. Run it on JDK 17; on JDK 25 Lincheck 3.7 misses races.
 */
@Tag("simulation")
class InterleavingsIT {

    private static final int INTERLEAVINGS = 1_000;
    private static final Envelope FIRST = Envelope.of(TestMessages.heartbeat(1));
    private static final Envelope SECOND = Envelope.of(TestMessages.heartbeat(2));
    private static final Envelope THIRD = Envelope.of(TestMessages.heartbeat(3));
    private static final int BYTES = DecodedSize.weight(FIRST.message());

    /** Runs each task on a thread of its own. Plain Java, because Lincheck would also explore the insides of AssertJ. */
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

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise);
        }
    }

    private static void drain(SendQueue queue, List<Envelope> taken) {
        for (Envelope next = queue.poll(); next != null; next = queue.poll()) {
            taken.add(next);
            queue.release();
        }
    }

    @Test
    void shouldRunEachEventOnceAndAloneAndInOrder() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            Threads threads = new Threads();
            Mailbox mailbox = new Mailbox(threads);
            // Unsynchronized, so that two events at once lose a digit.
            int[] digits = {0};

            threads.runAll(
                    () -> {
                        mailbox.execute(() -> {
                            digits[0] = digits[0] * 10 + 1;
                            mailbox.endTurn();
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
    void shouldLeaveNoMessageBehindWhenSendersRaceWithTheFlusher() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            Threads threads = new Threads();
            SendQueue queue = SendQueueTest.queueOf(8, 1 << 20, false);
            List<Envelope> taken = new ArrayList<>();
            Flusher flusher = new Flusher(new Mailbox(threads), () -> {
                drain(queue, taken);
                return false;
            });

            threads.runAll(
                    () -> {
                        queue.offer(FIRST, BYTES);
                        flusher.signal();
                    },
                    () -> {
                        queue.offer(SECOND, BYTES);
                        flusher.signalLater();
                    });

            require(taken.size() == 2 && queue.messages() == 0 && queue.bytes() == 0, "a wake-up was lost");
        });
    }

    @Test
    void shouldAdmitExactlyAsManyAsFitWhenSendersRace() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            SendQueue queue = SendQueueTest.queueOf(2, 1 << 20, false);
            AtomicInteger admitted = new AtomicInteger();
            Runnable offer = () -> admitted.addAndGet(queue.offer(FIRST, BYTES) ? 1 : 0);

            new Threads().runAll(offer, offer, offer);

            require(
                    admitted.get() == 2 && queue.messages() == 2 && queue.bytes() == 2L * BYTES,
                    "the bound was not kept exactly");
        });
    }

    @Test
    void shouldAdmitAMessageThatWaitsWhenTheQueueIsEmptiedAtThatMoment() {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> {
            SendQueue queue = SendQueueTest.queueOf(1, 1 << 20, false);
            queue.offer(FIRST, BYTES);
            List<Envelope> taken = new ArrayList<>();

            new Threads()
                    .runAll(
                            () -> {
                                queue.offerWithBackpressure(SECOND, BYTES);
                                queue.offerWithBackpressure(THIRD, BYTES);
                            },
                            () -> drain(queue, taken));
            drain(queue, taken);

            require(
                    taken.size() == 3 && taken.get(1).message().getCommit() == 2,
                    "a message still waits, or was overtaken");
        });
    }
}
