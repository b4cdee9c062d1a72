package dev.rafthttp.system.stress;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.system.stress.Workload.Shape;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;

/**
 * Sends entries and snapshots on all links concurrently. The data sent to stalled members exceeds the heap size of the
 * process under test.
 */
final class Flood implements AutoCloseable {
    /** The maximum estimated heap size of a batch of small messages. */
    private static final long BATCH_BYTES = 2 << 20;

    private static final int MAX_BATCH_MESSAGES = 1_000;

    /** Limits the message count so that a flood of small messages finishes quickly. */
    private static final int MAX_MESSAGES_PER_SHAPE = 10_000;

    private static final long BACKLOG_POLL_MILLIS = 20;

    private record Batch(Message template, int messages) {}

    private final Scenario scenario;
    private final Workload workload;
    private final Map<Link, List<Batch>> plan = new LinkedHashMap<>();
    private final List<String> description = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> senders = new ArrayList<>();
    private final List<Future<?>> snapshots = new ArrayList<>();
    private volatile boolean isStopped;

    Flood(Scenario scenario, Workload workload, Cluster cluster) {
        this.scenario = scenario;
        this.workload = workload;
        long healthyBytes = scenario.heapBytes() / 2;
        planDirection(cluster.outbound(), MessageType.MsgApp, healthyBytes);
        planDirection(cluster.inbound().stream().filter(Link::canSend).toList(), workload.inboundType(), healthyBytes);
    }

    private void planDirection(List<Link> links, MessageType type, long healthyBytes) {
        // Trigger backpressure with a small first message, so that stalled members do not retain a large one.
        Batch first = new Batch(workload.append(workload.small()), 1);
        links.forEach(link -> plan.put(link, new ArrayList<>(List.of(first))));
        List<Link> stalled = links.stream().filter(link -> !link.isHealthy()).toList();
        List<Link> healthy = links.stream().filter(Link::isHealthy).toList();
        long heap = scenario.heapBytes();
        distribute(links, type, workload.any(), healthyBytes / 2);
        distribute(stalled, MessageType.MsgApp, workload.large(), heap + heap / 4);
        distribute(healthy, type, workload.large(), healthyBytes);
    }

    /**
     * Schedules messages of one shape whose estimated heap size totals {@code bytes}. The messages are distributed
     * round-robin over the links.
     */
    private void distribute(List<Link> links, MessageType type, Shape shape, long bytes) {
        if (links.isEmpty()) {
            return;
        }
        long messages = Math.min(MAX_MESSAGES_PER_SHAPE, bytes / shape.footprint() + 1);
        int batchSize = (int) Math.max(1, Math.min(MAX_BATCH_MESSAGES, BATCH_BYTES / shape.footprint()));
        Batch batch = new Batch(workload.append(shape).toBuilder().setType(type).build(), batchSize);
        for (int i = 0; (long) i * batchSize < messages; i++) {
            plan.computeIfAbsent(links.get(i % links.size()), any -> new ArrayList<>())
                    .add(batch);
        }
        description.add(
                messages + " " + type + " of " + shape + " on " + links.size() + " links such as " + links.get(0));
    }

    void start() {
        Map<Member, Semaphore> permits = new HashMap<>();
        plan.forEach((link, batches) -> {
            Semaphore sends = permits.computeIfAbsent(link.from(), any -> new Semaphore(scenario.concurrentSends()));
            senders.add(threads.submit(() -> {
                send(link, batches, sends);
                return null;
            }));
            if (scenario.snapshotKib() > 0) {
                snapshots.add(threads.submit(() -> sendSnapshot(link)));
            }
        });
    }

    private void send(Link link, List<Batch> batches, Semaphore sends) throws InterruptedException {
        long index = 0;
        long sent = 0;
        for (Batch batch : batches) {
            while (link.from().hasBacklog(link.to().id) && !isStopped) {
                Thread.sleep(BACKLOG_POLL_MILLIS);
            }
            if (isStopped) {
                return;
            }
            List<Envelope> envelopes = new ArrayList<>();
            for (int i = 0; i < batch.messages(); i++) {
                envelopes.add(link.address(batch.template(), sent++ % (scenario.groups() + 1), index));
                index += batch.template().getEntriesCount();
            }
            sends.acquire();
            try {
                link.from().send(envelopes);
            } finally {
                sends.release();
            }
        }
    }

    private void sendSnapshot(Link link) {
        // Use the sender's ID as the index, so that snapshots from different senders are distinct.
        SnapshotMetadata.Builder metadata =
                SnapshotMetadata.newBuilder().setTerm(1).setIndex(link.from().id.value());
        Message message = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
                .build();
        link.from()
                .sendSnapshot(link.address(message, scenario.groups(), 0), workload.data(scenario.snapshotKib() << 10));
    }

    /** Returns whether every sender has either finished or is blocked by a stalled member. */
    boolean isSentOrBlocked() {
        int i = 0;
        for (Link link : plan.keySet()) {
            if (!senders.get(i++).isDone() && (link.isHealthy() || !link.from().hasBacklog(link.to().id))) {
                return false;
            }
        }
        return true;
    }

    /** Stops the senders, discarding the messages that they could not send because of backpressure. */
    void stop() {
        isStopped = true;
    }

    /** Returns whether all messages and snapshots have been sent. Throws if a sender has failed. */
    boolean isDrained() throws ExecutionException, InterruptedException {
        for (Future<?> sender : senders) {
            if (!sender.isDone()) {
                return false;
            }
            sender.get();
        }
        return snapshots.stream().allMatch(Future::isDone)
                && plan.keySet().stream().noneMatch(link -> link.from().hasBacklog(link.to().id));
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    @Override
    public String toString() {
        return String.join("; ", description);
    }
}
