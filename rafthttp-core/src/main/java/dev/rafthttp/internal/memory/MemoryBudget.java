package dev.rafthttp.internal.memory;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.log.LogText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;

/**
 * Bounds the memory that traffic occupies in a process: queued messages, messages being written or decoded, request
 * bodies and buffers. Thread-safe.
 *
 * <p>A consumer that can discard messages registers as a {@link Reclaimable}. Other consumers reserve in advance: a
 * stream waits for its {@link DecoderMemory}, and a request fails if its {@link Quota} is exhausted. Under pressure,
 * memory is reclaimed in this order:
 *
 * <ol>
 *   <li>Messages that are queued for stalled receivers.
 *   <li>Writes to stalled receivers, if together they occupy more than a third of the budget.
 *   <li>Messages in the largest queues.
 * </ol>
 *
 * <p>Reclaiming calls into other consumers and their listeners, so callers must not hold a lock.
 */
public final class MemoryBudget {
    /** The maximum size of this JVM's heap. */
    public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    private static final int MIN_BYTES = 1 << 20;

    /** etcd's message size limit. */
    private static final int MAX_MESSAGE_BYTES = 512 << 20;

    /**
     * Heap required per peer. A peer's connections and small buffers use up to 350 KiB outside the budget, and this
     * value allows about twice that amount.
     */
    private static final long HEAP_BYTES_PER_PEER = 768 << 10;

    /**
     * Heap required regardless of the number of peers. The servers, classes and metrics use 10 MiB, and this value
     * allows about twice that amount.
     */
    private static final long BASE_HEAP_BYTES = 24 << 20;

    /**
     * Heap that is never part of the budget. It covers the fixed costs, the buffer pools and the connections of a few
     * dozen peers, and leaves the garbage collector room to allocate a message of the maximum size.
     */
    private static final long RESERVED_HEAP_BYTES = 32 << 20;

    /**
     * The assumed processing rate of a receiver, about 16 MiB per second. A healthy receiver may stop reading while it
     * allocates and parses a large message. A write is therefore aborted only if it has stalled for long enough to
     * process the message at this rate.
     */
    private static final long RECEIVER_BYTES_PER_MILLI = 16 << 10;

    private static final MemoryBudget PROCESS = new MemoryBudget(bytesFor(HEAP_BYTES));

    private final long maxBytes;
    private final AtomicLong usedBytes;
    private final AtomicLong inTransitBytes;
    private final AtomicLong blockBufferBytes;
    private final AtomicInteger peers;
    private final List<Reclaimable> consumers;
    private final Pressure pressure;
    private final ChargeLedger ledger = new ChargeLedger();
    private final Quota requests;
    private final Quota unauthenticatedRequests;
    private final Quota snapshots;
    private final CompressionContexts compressionContexts;

    /** Each stream type has its own pool, so that heartbeats never wait for memory held by entries. */
    private final DecoderMemory msgAppStreams;

    private final DecoderMemory messageStreams;

    /** A consumer that can release memory by discarding messages. Its methods are called without a lock. */
    public interface Reclaimable {
        /** Returns the memory that this consumer can currently release. */
        Usage usage();

        /** Drops queued messages until the given number of bytes is released or no droppable message remains. */
        void dropQueued(long bytes);

        /**
         * Aborts the writes in flight and releases their charge before returning. Their memory is {@linkplain
         * #addInTransit in transit} until the writer has dropped it.
         */
        void abortWrites();
    }

    /**
     * The reclaimable memory of a consumer.
     *
     * @param stalledMillis how long its receiver has made no progress; 0 if it is not stalled
     */
    public record Usage(long queuedBytes, long inFlightBytes, long stalledMillis) {
        public static final Usage NONE = new Usage(0, 0, 0);

        /**
         * Returns a score, based on size and stall duration, that determines which writes are aborted first. Using the
         * size alone could abort a write to a receiver that has only paused briefly.
         */
        long stallCost() {
            return (inFlightBytes + 1023) / 1024 * stalledMillis;
        }
    }

    private record Candidate(Reclaimable consumer, Usage usage) {}

    public MemoryBudget(long maxBytes) {
        this.maxBytes = maxBytes;
        this.usedBytes = new AtomicLong();
        this.inTransitBytes = new AtomicLong();
        this.blockBufferBytes = new AtomicLong();
        this.peers = new AtomicInteger();
        this.consumers = new CopyOnWriteArrayList<>();
        this.pressure = new Pressure();
        this.requests = Quota.forRequests(this);
        this.unauthenticatedRequests = requests.newUnauthenticatedShare();
        this.snapshots = Quota.forSnapshots(this);
        this.compressionContexts = new CompressionContexts(maxBytes);
        this.msgAppStreams = new DecoderMemory(maxBytes);
        this.messageStreams = new DecoderMemory(maxBytes);
    }

    private MemoryBudget(MemoryBudget shared) {
        this.maxBytes = shared.maxBytes;
        this.usedBytes = shared.usedBytes;
        this.inTransitBytes = shared.inTransitBytes;
        this.blockBufferBytes = shared.blockBufferBytes;
        this.peers = shared.peers;
        this.consumers = shared.consumers;
        this.pressure = shared.pressure;
        this.requests = shared.requests.viewFor(this, null);
        this.unauthenticatedRequests = shared.unauthenticatedRequests.viewFor(this, requests);
        this.snapshots = shared.snapshots.viewFor(this, null);
        this.compressionContexts = shared.compressionContexts;
        this.msgAppStreams = shared.msgAppStreams;
        this.messageStreams = shared.messageStreams;
    }

    /** Returns a view of this budget for one transport. It shares everything but the {@link #ledger}. */
    public MemoryBudget newView() {
        return new MemoryBudget(this);
    }

    /** Returns the record of what has been charged through this object, excluding other views. */
    public ChargeLedger ledger() {
        return ledger;
    }

    /**
     * Returns the budget for a heap size: half of the heap, or less if the other half is too small for {@link
     * #RESERVED_HEAP_BYTES} plus half of the budget. That half covers the memory that can be outside the limit at the
     * same time:
     *
     * <ul>
     *   <li>1/8 of the budget for the two pools of {@link DecoderMemory}, which may exceed the limit.
     *   <li>1/8 for the old array of a sidecar session's growing buffer, which is half of the largest message.
     *   <li>The remaining 1/4 for one largest message that is {@linkplain #addInTransit in transit} while a sender or a
     *       request, which cannot wait, already uses its charge. Several at once draw on {@link #RESERVED_HEAP_BYTES}.
     * </ul>
     */
    private static long bytesFor(long heapBytes) {
        return Math.max(heapBytes / 8, Math.min(heapBytes / 2, (heapBytes - RESERVED_HEAP_BYTES) / 3 * 2));
    }

    /**
     * Validates and returns the size of a budget that an application has chosen.
     *
     * @throws IllegalArgumentException if it is below 1 MiB, or above the size of {@link #ofProcess}
     */
    public static long checkSize(long bytes) {
        if (bytes < MIN_BYTES || bytes > PROCESS.maxBytes) {
            throw new IllegalArgumentException("memory budget must be between " + LogText.size(MIN_BYTES) + " and "
                    + LogText.size(PROCESS.maxBytes) + " (the default for this heap size), but is " + bytes + " bytes");
        }
        return bytes;
    }

    /** Returns the budget that all transports in this JVM share by default. */
    public static MemoryBudget ofProcess() {
        return PROCESS;
    }

    /** Returns whether this is {@link #ofProcess} or a view of it. */
    @SuppressWarnings("ReferenceEquality") // Views share the counter.
    public boolean isOfProcess() {
        return usedBytes == PROCESS.usedBytes;
    }

    /** Returns a budget that is never exhausted, for tools that bound their own memory. */
    public static MemoryBudget unlimited() {
        return new MemoryBudget(1L << 60);
    }

    public long maxBytes() {
        return maxBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /**
     * Returns the largest supported {@linkplain MessageSize message size}. A decoded message occupies up to twice its
     * size, and both lanes must be able to decode one at the same time.
     */
    public int maxMessageBytes() {
        return (int) Math.min(MAX_MESSAGE_BYTES, maxBytes / 4);
    }

    /**
     * Validates and returns a configured message size limit.
     *
     * @throws IllegalArgumentException if the limit exceeds {@link #maxMessageBytes}
     */
    public int checkMessageLimit(long bytes) {
        if (bytes > maxMessageBytes()) {
            throw new IllegalArgumentException(
                    "message size limit of " + bytes + " bytes exceeds the maximum of " + maxMessageBytes()
                            + " bytes for a memory budget of " + LogText.size(maxBytes) + "; increase the heap");
        }
        return (int) bytes;
    }

    /** Returns how many bytes of heartbeats, votes and responses each queue may keep even under memory pressure. */
    public long urgentBytesPerQueue() {
        return maxBytes / 16 / peers();
    }

    /** Returns how long the budget has been under continuous memory pressure, or zero if there is no pressure. */
    public Duration pressure() {
        return pressure.duration(System.nanoTime());
    }

    /** Returns the quota for request bodies on the peer port. */
    public Quota requests() {
        return requests;
    }

    /**
     * Returns the part of {@link #requests} that senders without a certificate share, because they can claim any ID.
     */
    public Quota unauthenticatedRequests() {
        return unauthenticatedRequests;
    }

    /** Returns the quota for the MsgSnap messages of outbound snapshot transfers. */
    public Quota snapshots() {
        return snapshots;
    }

    /**
     * Returns the limiter for native compression memory, which has a separate allowance of the same size as this
     * budget.
     */
    public CompressionContexts compressionContexts() {
        return compressionContexts;
    }

    /**
     * Opens the reservation in which one stream decodes its messages.
     *
     * @param onGranted runs when a denied request should be retried. Called on any thread; must not block
     */
    public DecoderMemory.Reservation reserveForStream(StreamType type, Runnable onGranted) {
        return (type == StreamType.MSGAPP ? msgAppStreams : messageStreams).open(this, onGranted);
    }

    /** Returns the number of peers that share this budget, or 1 if there are none. */
    public int peers() {
        return Math.max(1, peers.get());
    }

    /**
     * Returns the maximum number of groups to track per peer: one for each KiB of the peer's share of the budget, and
     * at least 256. The limit is needed because a peer can send any number of group IDs, and the memory used to track
     * them cannot be reclaimed.
     */
    public long maxTrackedGroups() {
        return Math.max(256, maxBytes / peers() / 1024);
    }

    /**
     * Checks that the heap is large enough for more peers.
     *
     * @throws IllegalStateException if the heap is too small
     */
    public void checkPeerLimit(int additionalPeers) {
        long total = (long) peers.get() + additionalPeers;
        long needed = BASE_HEAP_BYTES + total * HEAP_BYTES_PER_PEER;
        if (needed > HEAP_BYTES) {
            throw new IllegalStateException("too many peers for a heap of " + LogText.size(HEAP_BYTES) + ": " + total
                    + " peers need " + LogText.size(needed) + "; increase -Xmx");
        }
    }

    public void peerAdded() {
        peers.incrementAndGet();
    }

    public void peerRemoved() {
        peers.decrementAndGet();
    }

    public void register(Reclaimable consumer) {
        consumers.add(consumer);
    }

    public void unregister(Reclaimable consumer) {
        consumers.remove(consumer);
    }

    /** Adds to the used memory, even beyond the limit. May be called with a lock held. */
    public void charge(long bytes) {
        long used = usedBytes.addAndGet(bytes);
        assert used >= 0 : Invariants.violation("the memory budget has " + used + " bytes in use");
        ledger.record(bytes);
    }

    /** Adds to the used memory if that, together with the memory in transit, stays within the limit. */
    boolean tryCharge(long bytes, long limit) {
        long used;
        do {
            used = usedBytes.get();
            if (used + inTransitBytes.get() + bytes > limit) {
                return false;
            }
        } while (!usedBytes.compareAndSet(used, used + bytes));
        ledger.record(bytes);
        return true;
    }

    /**
     * Records memory that is about to lose its charge but is still reachable: a decoded message on its way to the
     * recipient, or an aborted write. It causes no drops, because it is freed or charged again within moments, but
     * streams wait for it before they allocate. A negative size ends the transit. May be called with a lock held.
     */
    public void addInTransit(long bytes) {
        long total = inTransitBytes.addAndGet(bytes);
        assert total >= 0 : Invariants.violation("the memory budget has " + total + " bytes in transit");
    }

    /** Subtracts from the used memory. May be called with a lock held. */
    public void release(long bytes) {
        charge(-bytes);
    }

    /** Charges the buffer for a checksummed or compressed block. A negative size releases it. */
    public void chargeBlockBuffer(long bytes) {
        blockBufferBytes.addAndGet(bytes);
        charge(bytes);
    }

    long blockBufferBytes() {
        return blockBufferBytes.get();
    }

    /**
     * Enforces the limit after a message has been queued and charged. The new message itself may be dropped. The queues
     * of healthy receivers are not affected if they are smaller than the new message.
     *
     * @return whether the limit was exceeded
     */
    public boolean enforce(long messageBytes) {
        // A large message must leave room for smaller ones. Otherwise, a few slow receivers could use up the budget and
        // starve all other receivers.
        long limit = maxBytes - Math.min(messageBytes / 2, maxBytes / 8);
        if (usedBytes.get() <= limit) {
            return false;
        }
        dropQueued(largerThan(messageBytes, reclaimFromStalled(limit)), limit);
        return true;
    }

    /**
     * Reclaims memory until at most {@code limit} bytes are used. Messages for healthy receivers are dropped only if
     * dropping them would bring usage within the limit.
     *
     * @param minQueueBytes the minimum size that a healthy receiver's queue must have for its messages to be dropped
     * @return whether usage is now within the limit
     */
    boolean reclaim(long limit, long minQueueBytes) {
        if (usedBytes.get() > limit) {
            List<Candidate> candidates = largerThan(minQueueBytes, reclaimFromStalled(limit));
            if (usedBytes.get() - sum(candidates, Usage::queuedBytes) <= limit) {
                dropQueued(candidates, limit);
            }
        }
        return usedBytes.get() <= limit;
    }

    void recordPressure() {
        pressure.record(System.nanoTime());
    }

    /** Reclaims memory from stalled consumers, and returns the healthy ones. */
    private List<Candidate> reclaimFromStalled(long limit) {
        recordPressure();
        List<Candidate> stalled = new ArrayList<>();
        List<Candidate> healthy = new ArrayList<>();
        for (Reclaimable consumer : consumers) {
            Usage usage = consumer.usage();
            if (!usage.equals(Usage.NONE)) {
                (usage.stalledMillis > 0 ? stalled : healthy).add(new Candidate(consumer, usage));
            }
        }
        dropQueued(stalled, limit);
        abortWrites(stalled, limit);
        return healthy;
    }

    private void dropQueued(List<Candidate> candidates, long limit) {
        for (Candidate next : largestFirst(candidates, Usage::queuedBytes)) {
            long excess = usedBytes.get() - limit;
            if (excess <= 0) {
                return;
            }
            // Drop more than the excess, so that the search for a victim does not have to be repeated for every
            // message.
            next.consumer.dropQueued(Math.max(excess, next.usage.queuedBytes / 16));
        }
    }

    private void abortWrites(List<Candidate> stalled, long limit) {
        long stalledBytes = sum(stalled, Usage::inFlightBytes);
        for (Candidate next : largestFirst(stalled, Usage::stallCost)) {
            if (usedBytes.get() <= limit || stalledBytes <= maxBytes / 3) {
                return;
            }
            if (next.usage.stalledMillis > next.usage.inFlightBytes / RECEIVER_BYTES_PER_MILLI) {
                next.consumer.abortWrites();
                stalledBytes -= next.usage.inFlightBytes;
            }
        }
    }

    private static List<Candidate> largerThan(long minQueueBytes, List<Candidate> candidates) {
        return candidates.stream()
                .filter(each -> each.usage.queuedBytes >= minQueueBytes)
                .toList();
    }

    private static List<Candidate> largestFirst(List<Candidate> candidates, ToLongFunction<Usage> bytes) {
        return candidates.stream()
                .filter(each -> bytes.applyAsLong(each.usage) > 0)
                .sorted(Comparator.comparingLong(each -> -bytes.applyAsLong(each.usage)))
                .toList();
    }

    private static long sum(List<Candidate> candidates, ToLongFunction<Usage> bytes) {
        return candidates.stream().map(Candidate::usage).mapToLong(bytes).sum();
    }

    @Override
    public String toString() {
        return LogText.size(usedBytes.get()) + " of " + LogText.size(maxBytes) + " in use";
    }
}
