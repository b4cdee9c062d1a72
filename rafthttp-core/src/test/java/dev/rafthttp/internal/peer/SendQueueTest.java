package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(180)
class SendQueueTest {
    /** How long the threads race at most. A busy machine makes fewer rounds in this time. */
    private static final Duration RACING = Duration.ofSeconds(5);

    private static final int KIB = 1 << 10;
    private static final Message HEARTBEAT = heartbeat(1);
    private static final Message LARGE = proposal(1, 60 * KIB);

    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        threads.shutdownNow();
    }

    @Test
    void shouldGiveUrgentMessagesFirstAndKeepOrderWithinAClass() {
        SendQueue queue = queueOf(100, 100 * KIB, true);
        offer(queue, app(1));
        offer(queue, heartbeat(1));
        offer(queue, app(2));
        offer(queue, heartbeat(2));

        assertThat(pollAll(queue)).containsExactly(heartbeat(1), heartbeat(2), app(1), app(2));
        assertThat(queue.isEmpty()).isTrue();
    }

    @Test
    void shouldRefuseAMessageWhenItHoldsItsLimitOfMessages() {
        SendQueue queue = queueOf(3, 100 * KIB, false);

        assertThat(offer(queue, app(1))).isTrue();
        assertThat(offer(queue, app(2))).isTrue();
        assertThat(offer(queue, app(3))).isTrue();
        assertThat(offer(queue, app(4))).isFalse();

        assertThat(queue.messages()).isEqualTo(3);
    }

    @Test
    void shouldRefuseAMessageWhenItWouldHoldMoreThanItsLimitOfBytes() {
        SendQueue queue = queueOf(100, 100 * KIB, false);

        assertThat(offer(queue, app(1, 60 * KIB))).isTrue();
        assertThat(offer(queue, app(2, 60 * KIB))).isFalse();
        assertThat(offer(queue, app(3, 30 * KIB))).isTrue();

        assertThat(queue.messages()).isEqualTo(2);
        assertThat(queue.bytes()).isBetween(90L * KIB, 100L * KIB);
    }

    @Test
    void shouldTakeMessagesAgainWhenSpaceIsGivenBack() {
        SendQueue queue = queueOf(2, 100 * KIB, false);
        offer(queue, app(1, 90 * KIB));
        assertThat(offer(queue, app(2, 90 * KIB))).isFalse();

        queue.poll();
        assertThat(offer(queue, app(2, 90 * KIB)))
                .as("before space is given back")
                .isFalse();
        queue.release();

        assertThat(queue.messages()).isZero();
        assertThat(queue.bytes()).isZero();
        assertThat(offer(queue, app(2, 90 * KIB))).isTrue();
    }

    @Test
    void shouldTakeAMessageAboveTheLimitOfBytesWhenNothingElseWaits() {
        SendQueue queue = queueOf(100, 10 * KIB, false);

        assertThat(offer(queue, app(1, 20 * KIB))).isTrue();
        assertThat(offer(queue, app(2))).isFalse();
        pollAll(queue);

        assertThat(queue.messages()).isZero();
        assertThat(queue.bytes()).isZero();
        assertThat(offer(queue, app(3, 20 * KIB))).isTrue();
        assertThat(offer(queue, app(4, 20 * KIB))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"4096, 3072", "8, 6", "5, 3", "1, 1"})
    void shouldLeaveAQuarterOfTheMessagesToUrgentOnes(int limit, int bulkLimit) {
        SendQueue queue = queueOf(limit, 1 << 30, true);
        int bulk = 0;
        while (offer(queue, app(bulk))) {
            bulk++;
        }
        int urgent = 0;
        while (offer(queue, heartbeat(urgent))) {
            urgent++;
        }

        assertThat(bulk).isEqualTo(bulkLimit);
        assertThat(urgent).isEqualTo(limit - bulkLimit);
    }

    @Test
    void shouldLeaveAQuarterOfTheBytesToUrgentMessages() {
        SendQueue queue = queueOf(1000, 64 * KIB, true);
        for (int i = 0; i < 100; i++) {
            offer(queue, proposal(i, KIB));
        }

        assertThat(queue.bytes()).isBetween(46L * KIB, 48L * KIB);
        assertThat(offer(queue, heartbeat(1))).isTrue();
    }

    @Test
    void shouldTakeAHeartbeatWhenABulkMessageAboveTheLimitWaits() {
        SendQueue queue = queueOf(1000, 64 * KIB, true);
        assertThat(offer(queue, proposal(1, 200 * KIB))).isTrue();

        assertThat(offer(queue, heartbeat(1))).isTrue();

        assertThat(offer(queue, proposal(2))).isFalse();
        assertThat(pollAll(queue)).hasSize(2);
        assertThat(queue.bytes()).isZero();
    }

    @Test
    void shouldNeverShowMoreThanItsLimitsWhenManyThreadsAreRefused() throws Exception {
        SendQueue queue = queueOf(10, 64 * KIB, false);
        AtomicBoolean over = new AtomicBoolean();
        List<Future<?>> senders = new ArrayList<>();
        for (int sender = 0; sender < 3; sender++) {
            senders.add(threads.submit(() -> {
                while (!over.get()) {
                    offer(queue, LARGE);
                }
            }));
        }
        int messages = 0;
        long bytes = 0;
        for (int i = 0; i < 300_000; i++) {
            messages = Math.max(messages, queue.messages());
            bytes = Math.max(bytes, queue.bytes());
        }
        over.set(true);
        for (Future<?> sender : senders) {
            sender.get();
        }

        assertThat(messages).isLessThanOrEqualTo(10);
        assertThat(bytes).isLessThanOrEqualTo(64 * KIB);
    }

    @Test
    void shouldTakeAHeartbeatWhenBulkIsBeingRefused() throws Exception {
        SendQueue queue = queueOf(1000, 64 * KIB, true);
        offer(queue, app(1, 20 * KIB));
        AtomicBoolean over = new AtomicBoolean();
        Future<?> burst = threads.submit(() -> {
            while (!over.get()) {
                offer(queue, LARGE);
            }
        });
        int refused = 0;
        for (int i = 0; i < 300_000; i++) {
            if (!offer(queue, HEARTBEAT)) {
                refused++;
            } else {
                queue.poll();
                queue.release();
            }
        }
        over.set(true);
        burst.get();

        assertThat(refused).isZero();
    }

    /**
     * An offer that makes the queue grow, against a consumer that frees a token and then looks at the queue, as a
     * sender and a drain do: one of the two must see what the other did. The window is a few nanoseconds of every 63rd
     * offer, found without the fence some ten times in 100,000 rounds of an idle machine: passing once says little,
     * failing once everything.
     */
    @Test
    void shouldNotLoseAWakeUpWhenTheQueueGrowsAsItsConsumerLeaves() throws Exception {
        int rounds = 40_000;
        int chunk = 63;
        AtomicInteger begun = new AtomicInteger();
        AtomicInteger offering = new AtomicInteger();
        AtomicInteger ended = new AtomicInteger();
        AtomicBoolean over = new AtomicBoolean();
        AtomicBoolean token = new AtomicBoolean();
        AtomicBoolean senderSawToken = new AtomicBoolean();
        SendQueue[] queues = new SendQueue[1];
        Future<?> sender = threads.submit(() -> {
            for (int i = 1; i <= rounds; i++) {
                awaitRound(begun, i);
                if (over.get()) {
                    return;
                }
                offering.set(i);
                offer(queues[0], HEARTBEAT);
                senderSawToken.setPlain(token.get());
                ended.set(i);
            }
        });
        int lost = 0;
        long until = System.nanoTime() + RACING.toNanos();
        for (int i = 1; i <= rounds && System.nanoTime() < until; i++) {
            SendQueue queue = queueOf(4096, 1 << 30, true);
            for (int k = 0; k < chunk; k++) {
                offer(queue, HEARTBEAT);
            }
            queues[0] = queue;
            token.set(true);
            begun.set(i);
            awaitRound(offering, i);
            int polled = pollCount(queue);
            token.set(false);
            boolean sawNothing = queue.isEmpty();
            awaitRound(ended, i);
            if (polled == chunk && sawNothing && senderSawToken.getPlain()) {
                lost++;
            }
        }
        over.set(true);
        begun.set(rounds);
        sender.get();

        assertThat(lost)
                .as("messages that neither the sender nor the consumer would write")
                .isZero();
    }

    private static void awaitRound(AtomicInteger reached, int round) {
        for (int spins = 0; reached.get() < round; spins++) {
            if (spins < 1000) {
                Thread.onSpinWait();
            } else {
                Thread.yield();
            }
        }
    }

    @Test
    void shouldWaitForSpaceInOrderWhenToldTo() {
        SendQueue queue = queueOf(1, 100 * KIB, false);
        assertThat(offerWithBackpressure(queue, app(1))).isCompleted();
        CompletableFuture<Void> second = offerWithBackpressure(queue, app(2)).toCompletableFuture();
        CompletableFuture<Void> third = offerWithBackpressure(queue, app(3)).toCompletableFuture();
        assertThat(queue.waiting()).isEqualTo(2);

        assertThat(queue.poll()).isEqualTo(Envelope.of(app(1)));
        assertThat(second).isNotDone();
        queue.release();
        assertThat(second).isCompleted();
        assertThat(third).isNotDone();

        assertThat(pollAll(queue)).containsExactly(app(2));
        queue.release();
        assertThat(third).isCompleted();
        assertThat(pollAll(queue)).containsExactly(app(3));
        assertThat(queue.waiting()).isZero();
    }

    private static CompletionStage<Void> offerWithBackpressure(SendQueue queue, Message message) {
        return queue.offerWithBackpressure(Envelope.of(message), message.getSerializedSize());
    }

    @Test
    void shouldLoseNoMessageWhenManyWaitForSpace() throws Exception {
        SendQueue queue = queueOf(2, 100 * KIB, true);
        int senders = 4;
        int each = 20_000;
        long until = System.nanoTime() + RACING.toNanos();
        List<Future<Integer>> sent = new ArrayList<>();
        for (int sender = 0; sender < senders; sender++) {
            sent.add(threads.submit(() -> {
                int count = 0;
                while (count < each && System.nanoTime() < until) {
                    queue.offerWithBackpressure(Envelope.of(HEARTBEAT), HEARTBEAT.getSerializedSize())
                            .toCompletableFuture()
                            .join();
                    count++;
                }
                return count;
            }));
        }

        int taken = 0;
        while (true) {
            boolean haveEnded = sent.stream().allMatch(Future::isDone);
            if (queue.poll() != null) {
                queue.release();
                taken++;
            } else if (haveEnded) {
                break;
            } else {
                assertThat(Thread.currentThread().isInterrupted())
                        .as("whether a sender waits for ever")
                        .isFalse();
                // The senders may need this core.
                Thread.yield();
            }
        }

        for (Future<Integer> sender : sent) {
            taken -= sender.get();
        }
        assertThat(taken).as("messages taken, less those sent").isZero();
        assertThat(queue.messages()).isZero();
    }

    static SendQueue queueOf(int maxMessages, long maxBytes, boolean reserveForUrgent) {
        return new SendQueue(maxMessages, maxBytes, reserveForUrgent, () -> 0, evicted -> {
            throw new AssertionError(evicted);
        });
    }

    private static boolean offer(SendQueue queue, Message message) {
        return queue.offer(Envelope.of(message), message.getSerializedSize());
    }

    @Test
    void shouldLetGroupsAndBulkTakeTurnsBehindUrgentMessages() {
        SendQueue queue = queueOf(100, 100 * KIB, true);
        for (int i = 1; i <= 2; i++) {
            offer(queue, app(i));
            queue.offer(new Envelope(PeerBench.ID, 7, app(i)), app(i).getSerializedSize());
        }
        offer(queue, HEARTBEAT);

        List<String> order = new ArrayList<>();
        for (Envelope next = queue.poll(); next != null; next = queue.poll()) {
            assertThat(queue.messages()).isEqualTo(5 - order.size());
            order.add(next.message().getType() + " " + next.group());
            queue.release();
        }

        assertThat(order).containsExactly("MsgHeartbeat 0", "MsgApp 7", "MsgApp 0", "MsgApp 7", "MsgApp 0");
        assertThat(queue.bytes()).isZero();
    }

    private static int pollCount(SendQueue queue) {
        int count = 0;
        while (queue.poll() != null) {
            count++;
        }
        return count;
    }

    private static List<Message> pollAll(SendQueue queue) {
        List<Message> all = new ArrayList<>();
        for (Envelope next = queue.poll(); next != null; next = queue.poll()) {
            all.add(next.message());
        }
        queue.release();
        return all;
    }

    @Test
    void shouldTakeAnUrgentMessageAtOnceWhenBulkWaitsForSpace() {
        SendQueue queue = queueOf(100, 100 * KIB, true);
        offer(queue, LARGE);
        CompletionStage<Void> bulk = queue.offerWithBackpressure(Envelope.of(LARGE), LARGE.getSerializedSize());

        CompletionStage<Void> urgent =
                queue.offerWithBackpressure(Envelope.of(HEARTBEAT), HEARTBEAT.getSerializedSize());

        assertThat(urgent).isCompleted();
        assertThat(bulk).isNotDone();
        assertThat(queue.poll()).isEqualTo(Envelope.of(HEARTBEAT));
    }
}
