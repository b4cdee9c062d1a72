package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.queue.FairQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Queues a session's outgoing messages. Any thread may enqueue; one thread dequeues batches and another dequeues large
 * snapshots. Every dropped message is reported to Raft.
 */
final class Outbox {
    /** The message limit per peer, group and lane. Matches the sidecar's per-peer limit. */
    static final int MAX_MESSAGES = 4096;

    /**
     * The byte limit per queue. It is large enough for eight followers with 8 MiB in flight each, or for one heartbeat
     * to each of 150,000 replicas.
     */
    private static final long MAX_QUEUE_BYTES = 64L << 20;

    /** The maximum number of queued large snapshots. A byte limit is not used because a snapshot can be of any size. */
    private static final int MAX_LARGE_SNAPSHOTS = 64;

    private final RateLimitedLogger dropLog = new RateLimitedLogger(Outbox.class);
    private final Reports reports;
    private final PendingSnapshots snapshots;
    private final Lock lock = new ReentrantLock();
    private final Condition batchReady = lock.newCondition();
    private final Condition snapshotReady = lock.newCondition();

    // The fields below are guarded by the lock.
    private final FairQueue urgent = new FairQueue(System::nanoTime);
    private final FairQueue bulk = new FairQueue(System::nanoTime);
    private final FairQueue held = new FairQueue(System::nanoTime);
    private final List<Envelope> largeSnapshots = new ArrayList<>();
    private final Set<Overflow> overflows = new LinkedHashSet<>();
    private final Set<MemberId> recipients = new HashSet<>();
    private Set<MemberId> heldMembers = Set.of();
    private boolean closed;

    /** Notifies a member that this client dropped some of the messages that the member sent for a group. */
    record Overflow(long group, MemberId member) {}

    record Batch(List<Overflow> overflows, List<Envelope> messages) {}

    Outbox(Reports reports) {
        this.reports = reports;
        this.snapshots = new PendingSnapshots(reports);
    }

    PendingSnapshots snapshots() {
        return snapshots;
    }

    /** Queues or drops a message. Never blocks. */
    void send(Envelope envelope) {
        // Compute the size before acquiring the lock. Protobuf caches the result, so later calls under the lock are
        // cheap.
        boolean isLarge = envelope.message().getSerializedSize() > NodeFrames.LARGE_BYTES;
        lock.lock();
        try {
            if (isSnapshot(envelope)) {
                snapshots.add(envelope);
            }
            if (closed) {
                reports.dropped(envelope, DropReason.UNREACHABLE);
                return;
            }
            recipients.add(envelope.peer());
            if (isLarge && isSnapshot(envelope)) {
                enqueueLargeSnapshot(envelope);
            } else {
                enqueue(envelope);
            }
        } finally {
            lock.unlock();
        }
    }

    private static boolean isSnapshot(Envelope envelope) {
        return envelope.message().getType() == MessageType.MsgSnap;
    }

    private void enqueue(Envelope envelope) {
        FairQueue queue = heldMembers.contains(envelope.peer()) ? held : QueuedMessage.isBulk(envelope) ? bulk : urgent;
        QueuedMessage message = new QueuedMessage(envelope);
        List<QueuedMessage> dropped = List.of();
        if (!queue.offer(message, MAX_MESSAGES)) {
            dropped = List.of(message);
        } else if (queue.bytes() > MAX_QUEUE_BYTES && queue.messages() > 1) {
            // Free at least a sixteenth of the byte limit at once, to avoid scanning the queue for every new message.
            dropped = queue.drop(Math.max(queue.bytes() - MAX_QUEUE_BYTES, MAX_QUEUE_BYTES / 16), 0);
        }
        batchReady.signal();
        for (Envelope each : envelopes(dropped)) {
            dropLog.warn(
                    "dropped a message to peer {}: the send queue is full (capacity:"
                            + " {} messages or {} MiB); limit Raft's"
                            + " MaxInflightBytes to 8 MiB per follower",
                    each.peer(),
                    MAX_MESSAGES,
                    MAX_QUEUE_BYTES >> 20);
            reportFull(each);
        }
    }

    private static List<Envelope> envelopes(List<QueuedMessage> messages) {
        return messages.stream().map(QueuedMessage::envelope).toList();
    }

    private void enqueueLargeSnapshot(Envelope snapshot) {
        if (largeSnapshots.size() < MAX_LARGE_SNAPSHOTS) {
            largeSnapshots.add(snapshot);
            snapshotReady.signal();
        } else {
            dropLog.warn(
                    "dropped a snapshot to peer {}: the snapshot queue is full ({} snapshots)",
                    snapshot.peer(),
                    MAX_LARGE_SNAPSHOTS);
            reportFull(snapshot);
        }
    }

    private void reportFull(Envelope envelope) {
        reports.dropped(envelope, DropReason.QUEUE_FULL);
        if (isSnapshot(envelope)) {
            snapshots.fail(envelope);
        }
    }

    /**
     * Queues an overflow frame unless an identical one is pending. The number of pending frames is bounded in case the
     * sidecar stops reading.
     */
    void sendOverflow(long group, MemberId member) {
        lock.lock();
        try {
            if (!closed && overflows.size() < 64 * MAX_MESSAGES) {
                overflows.add(new Overflow(group, member));
                batchReady.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Holds back messages to the given members, and releases any held messages to all other members. */
    void hold(Set<MemberId> members) {
        lock.lock();
        try {
            heldMembers = Set.copyOf(members);
            envelopes(held.drain()).forEach(this::enqueue);
            snapshotReady.signal();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Dequeues a batch of about {@code bytes} bytes, urgent messages first. Blocks until data is available or the
     * thread is interrupted.
     */
    Batch takeBatch(int bytes) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            while (overflows.isEmpty() && !hasMessages()) {
                batchReady.await();
            }
            Batch batch = new Batch(List.copyOf(overflows), new ArrayList<>());
            overflows.clear();
            for (long left = bytes; left > 0 && hasMessages(); ) {
                Envelope next = Objects.requireNonNull((urgent.messages() > 0 ? urgent : bulk).poll())
                        .envelope();
                left -= NodeFrames.size(next);
                batch.messages().add(next);
            }
            return batch;
        } finally {
            lock.unlock();
        }
    }

    private boolean hasMessages() {
        return urgent.messages() > 0 || bulk.messages() > 0;
    }

    /** Dequeues a large snapshot. Blocks until one is available or the thread is interrupted. */
    Envelope takeLargeSnapshot() throws InterruptedException {
        lock.lockInterruptibly();
        try {
            while (true) {
                for (Iterator<Envelope> queued = largeSnapshots.iterator(); queued.hasNext(); ) {
                    Envelope next = queued.next();
                    if (!heldMembers.contains(next.peer())) {
                        queued.remove();
                        return next;
                    }
                }
                snapshotReady.await();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Discards the queues and reports every recipient as unreachable. This includes the recipients of messages that
     * were already written, because those messages may have been lost in socket buffers.
     */
    void close() {
        lock.lock();
        try {
            closed = true;
            for (List<Envelope> queued : List.of(
                    envelopes(urgent.drain()), envelopes(bulk.drain()), envelopes(held.drain()), largeSnapshots)) {
                queued.forEach(envelope -> reports.dropped(envelope, DropReason.UNREACHABLE));
            }
            recipients.forEach(reports::unreachable);
            recipients.clear();
            largeSnapshots.clear();
            overflows.clear();
            snapshots.close();
        } finally {
            lock.unlock();
        }
    }
}
