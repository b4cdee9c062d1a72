package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends numbered messages on both lanes between all members, and verifies lane, order and uniqueness. The number of
 * in-flight messages is capped, so queues never overflow on a slow machine.
 */
final class SteadyLoad implements AutoCloseable {
    private static final int PER_MILLISECOND = 5;
    private static final int MAX_IN_FLIGHT = 2_000;
    private static final Map<MessageType, Lane> LANES =
            Map.of(MessageType.MsgApp, Lane.MSGAPP, MessageType.MsgHeartbeat, Lane.MESSAGE);

    private final Map<Flow, Progress> flows = new ConcurrentHashMap<>();
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    private record Flow(long from, long to, MessageType type) {}

    /**
     * The next sequence numbers of a flow.
     *
     * @param missing the number of skipped messages
     */
    private record Progress(AtomicLong sent, AtomicLong received, AtomicLong missing) {
        Progress() {
            this(new AtomicLong(), new AtomicLong(), new AtomicLong());
        }
    }

    /** The members' receive callback. */
    void received(Lane lane, Message message) {
        Flow flow = new Flow(message.getFrom(), message.getTo(), message.getType());
        Progress progress = progress(flow);
        long expected = progress.received.getAndSet(message.getIndex() + 1);
        if (message.getIndex() < expected || lane != LANES.get(flow.type)) {
            errors.add(flow + " delivered " + message.getIndex() + " on the " + lane + " lane: expected " + expected);
        }
        progress.missing.addAndGet(message.getIndex() - expected);
    }

    private Progress progress(Flow flow) {
        return flows.computeIfAbsent(flow, first -> new Progress());
    }

    /** Starts sending. All members must be connected. */
    Future<?> start(List<TestMember> members) {
        return thread.scheduleAtFixedRate(() -> sendBatch(members), 0, 1, TimeUnit.MILLISECONDS);
    }

    private void sendBatch(List<TestMember> members) {
        for (TestMember from : members) {
            for (TestMember to : members) {
                if (from != to) {
                    LANES.keySet().forEach(type -> sendBatch(from, to, type));
                }
            }
        }
    }

    private void sendBatch(TestMember from, TestMember to, MessageType type) {
        long sender = from.id().value();
        long recipient = to.id().value();
        Progress progress = progress(new Flow(sender, recipient, type));
        for (int i = 0; i < PER_MILLISECOND && progress.sent.get() - progress.received.get() < MAX_IN_FLIGHT; i++) {
            long index = progress.sent.getAndIncrement();
            from.transport().send(TestMember.message(type, sender, recipient, index));
        }
    }

    /** Stops sending, waits for in-flight messages, and returns the total number of messages sent. */
    long finish(Future<?> sending, Duration limit) {
        sending.cancel(false);
        thread.shutdown();
        await().atMost(limit).until(thread::isTerminated);
        await().atMost(limit)
                .untilAsserted(() -> assertThat(flows)
                        .allSatisfy((flow, progress) -> assertThat(progress.received.get())
                                .as("%s", flow)
                                .isEqualTo(progress.sent.get())));
        assertThat(errors).isEmpty();
        return flows.values().stream()
                .mapToLong(progress -> progress.received.get())
                .sum();
    }

    /** Returns the number of lost messages. Call after {@link #finish}. */
    long missing() {
        return flows.values().stream()
                .mapToLong(progress -> progress.missing.get())
                .sum();
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
