package dev.rafthttp.internal.queue;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.codec.DecodedSize;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue that Raft groups share without harming each other. Not thread-safe: its owner locks it.
 *
 * <p>The messages of one peer, group and {@linkplain Lane#inGroup lane} form a <i>flow</i>, and stay in order. Flows
 * share the output by bytes (start-time fair queueing; Goyal, Vin and Cheng, 1996). Heartbeats, votes and responses
 * take turns separately from data, so that they do not wait for a round of large messages.
 *
 * <p>A flow may fill half of the queue. When the whole queue is full, the flow with the highest penalty loses its
 * newest messages. The penalty is one for each message that the flow has lost, fading within seconds, plus the age in
 * seconds of its backlog, if that is large. Size alone would let thousands of stalled or flooding groups, each with a
 * small backlog, displace one healthy group with large entries. A flow with recent losses is also served at a lower
 * rate.
 */
public final class FairQueue {
    /** What a message counts beside its {@linkplain DecodedSize#weight weight}: about the heap of its objects. */
    private static final int MESSAGE_BYTES = 200;

    /** What a message counts beside its weight when flows take turns: about its framing. */
    private static final int FRAME_BYTES = 16;

    /** A loss fades to 1/e in this time. Raft retries several times meanwhile, so the losses of a flood add up. */
    private static final double FADE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A flow is congested while its losses exceed this: for 1.4 s after a single one. */
    private static final double CONGESTED_LOSSES = 0.5;

    /**
     * A flow that drains, and begins again less often than this, is served at once, like a sparse flow in FQ-CoDel (RFC
     * 8290). Otherwise, after one large entry it would wait until every other group has sent as much.
     */
    private static final long SPARSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A full queue frees this fraction of its bytes at once, so that it does not sort its flows for every message. */
    private static final int EVICTED_FRACTION = 16;

    /** One idle flow is remembered per so many bytes of the bound. It takes about a quarter of that. */
    private static final int BYTES_PER_IDLE_FLOW = 1024;

    /** The array of a flow that has had more messages than this is not kept while the flow is empty. */
    private static final int SMALL_FLOW_MESSAGES = 8;

    private final int maxFlowMessages;
    private final long maxBytes;
    private final LongSupplier clock;
    private final Map<Key, Flow> flows = new HashMap<>();

    /** The flows that have had bytes since the last pruning. Often far fewer than all, so eviction looks only here. */
    private final List<Flow> backlogs = new ArrayList<>();

    private final Tier urgent = new Tier(1);
    private final Tier data = new Tier(1);
    private final Tier congested = new Tier(8);
    /** Flows whose messages are dropped further on. Below the others, so that those can recover from a loss here. */
    private final Tier stalled = new Tier(64);

    private final Tier[] tiers = {urgent, data, congested, stalled};

    /** The virtual time among the tiers. */
    private long turn;

    private long tickets;
    private long sweepAtFlows;
    private int heldFlows;
    private int messages;
    private long bytes;

    /** The bytes of large messages that {@link #bytes} does not count. */
    private long excessBytes;

    private record Key(long peer, long group, boolean isData) {
        static Key of(Envelope envelope) {
            Lane lane = Lane.inGroup(envelope.message().getType());
            return new Key(envelope.peer().value(), envelope.group(), lane == Lane.MSGAPP);
        }
    }

    /** The messages that stay in order among themselves. */
    static final class Flow {
        private final boolean isData;
        private Deque<Envelope> queue = new ArrayDeque<>(1);
        private boolean hasGrown;
        private long bytes;
        private boolean isLossless;
        private boolean isHeld;
        private boolean isListed;
        private long busySinceNanos;
        private boolean isCongested;
        private boolean isStalled;
        private double losses;
        private long lastLossNanos;

        // Its place in a tier: the virtual time of its next message, and a number that orders equal times.
        private boolean isScheduled;
        private @Nullable Tier tier;
        private long turn;
        private long ticket;

        private Flow(boolean isData) {
            this.isData = isData;
        }

        private double lossesAt(long nowNanos) {
            return losses == 0 ? 0 : losses * Math.exp((lastLossNanos - nowNanos) / FADE_NANOS);
        }

        private void lost(long nowNanos) {
            losses = lossesAt(nowNanos) + 1;
            lastLossNanos = nowNanos;
            isCongested = true;
        }

        private boolean isReady() {
            return !isHeld && !queue.isEmpty();
        }

        private boolean isIdle() {
            return !isHeld && queue.isEmpty();
        }
    }

    /** Flows that take turns among themselves. The tiers share the output in the same way. */
    private static final class Tier {
        private final PriorityQueue<Flow> flows = new PriorityQueue<>(
                (a, b) -> a.turn == b.turn ? Long.compare(a.ticket, b.ticket) : Long.compare(a.turn, b.turn));

        /** How much each byte delays the tier's next turn. */
        private final int cost;

        private long turn;

        /** The virtual time among its flows. */
        private long flowTurn;

        Tier(int cost) {
            this.cost = cost;
        }
    }

    /**
     * Creates an empty queue.
     *
     * @param maxFlowMessages the most messages of one flow, 1 or more
     * @param maxBytes the most bytes of all flows, 1 or more. A large message counts as a quarter of this, so that any
     *     size can pass. Such messages exceed the bound by at most one message, or by half if that is more
     * @param clock nanoseconds, as {@link System#nanoTime}
     * @throws IllegalArgumentException if a bound is below 1
     */
    public FairQueue(int maxFlowMessages, long maxBytes, LongSupplier clock) {
        if (maxFlowMessages < 1 || maxBytes < 1) {
            throw new IllegalArgumentException("the bounds are " + maxFlowMessages + " messages and " + maxBytes
                    + " bytes: expected 1 or more of each");
        }
        this.maxFlowMessages = maxFlowMessages;
        this.maxBytes = maxBytes;
        this.clock = clock;
    }

    /**
     * Adds a message, unless its flow has used up its share.
     *
     * @param evicted gets the messages that are dropped to make space, which may include this one
     * @return false if the message was not added
     */
    public boolean offer(Envelope envelope, Collection<Envelope> evicted) {
        Flow flow = flowOf(envelope);
        long size = sizeOf(envelope);
        if (flow.isCongested && flow.lossesAt(clock.getAsLong()) < CONGESTED_LOSSES) {
            flow.isCongested = false;
            flow.isStalled = false;
        }
        if (!hasSpace(flow, size)) {
            flow.lost(clock.getAsLong());
            return false;
        }
        append(flow, envelope, size);
        if (!flow.isListed) {
            flow.isListed = true;
            backlogs.add(flow);
        }
        if (bytes > maxBytes) {
            evict(evicted);
        }
        return true;
    }

    /**
     * Adds a message that takes its turn, but is never dropped and does not count towards the bounds. The caller bounds
     * such messages by backpressure. A flow must get all its messages from this method, or none.
     */
    public void add(Envelope envelope) {
        Flow flow = flowOf(envelope);
        flow.isLossless = true;
        append(flow, envelope, 0);
    }

    /** Counts a loss against a flow, because its messages are being dropped further on. */
    public void markCongested(MemberId peer, long group, Lane lane) {
        Flow flow = flows.get(new Key(peer.value(), group, lane == Lane.MSGAPP));
        if (flow != null) {
            flow.isStalled = true;
            flow.lost(clock.getAsLong());
        }
    }

    /** Removes the message whose turn it is; null if there is none. */
    public @Nullable Envelope poll() {
        Tier tier = null;
        for (Tier each : tiers) {
            if (hasReadyFlow(each) && (tier == null || each.turn < tier.turn)) {
                tier = each;
            }
        }
        if (tier == null) {
            return null;
        }
        Flow flow = tier.flows.remove();
        flow.isScheduled = false;
        Envelope next = flow.queue.removeFirst();
        long size = sizeOf(next);
        count(flow, -1, size);
        turn = tier.turn;
        long written = size - MESSAGE_BYTES + FRAME_BYTES;
        tier.turn += written * tier.cost;
        tier.flowTurn = flow.turn;
        flow.turn += written;
        schedule(flow);
        return next;
    }

    /** Flows that have been emptied, held or found congested leave their tier only when they reach its head. */
    private boolean hasReadyFlow(Tier tier) {
        for (Flow first = tier.flows.peek(); first != null; first = tier.flows.peek()) {
            if (first.isReady() && tier.cost >= tierOf(first).cost) {
                return true;
            }
            tier.flows.remove().isScheduled = false;
            schedule(first);
        }
        return false;
    }

    /** Removes all messages, those of each flow in order. */
    public List<Envelope> drain() {
        List<Envelope> all = new ArrayList<>(messages);
        for (Flow flow : flows.values()) {
            while (!flow.queue.isEmpty()) {
                Envelope next = flow.queue.removeFirst();
                count(flow, -1, sizeOf(next));
                all.add(next);
            }
        }
        return all;
    }

    /** How many messages wait. */
    public int messages() {
        return messages;
    }

    /** The bytes that count towards the bound. */
    public long bytes() {
        return bytes;
    }

    /** Leaves a message's flow out of the turns until it is released. The flow must not be held already. */
    Flow hold(Envelope envelope) {
        Flow flow = flowOf(envelope);
        flow.isHeld = true;
        heldFlows++;
        return flow;
    }

    void release(Flow flow) {
        flow.isHeld = false;
        heldFlows--;
        schedule(flow);
    }

    /** Whether a message's flow is neither held nor has messages. */
    boolean isIdle(Envelope envelope) {
        Flow flow = flows.get(Key.of(envelope));
        return flow == null || flow.isIdle();
    }

    boolean isIdle() {
        return heldFlows == 0 && messages == 0;
    }

    private Flow flowOf(Envelope envelope) {
        Key key = Key.of(envelope);
        Flow flow = flows.get(key);
        if (flow == null) {
            forgetIdleFlows();
            flow = new Flow(key.isData);
            flows.put(key, flow);
        }
        if (flow.isIdle()) {
            long now = clock.getAsLong();
            if (!flow.isLossless && now - flow.busySinceNanos > SPARSE_NANOS) {
                flow.turn = 0;
            }
            flow.busySinceNanos = now;
        }
        return flow;
    }

    /** Idle flows are kept for their turn and their losses, until there are too many. */
    private void forgetIdleFlows() {
        if (flows.size() >= sweepAtFlows) {
            flows.values().removeIf(Flow::isIdle);
            pruneBacklogs();
            for (Tier tier : tiers) {
                tier.flows.removeIf(Flow::isIdle);
            }
            sweepAtFlows = flows.size() + Math.max(1, maxBytes / BYTES_PER_IDLE_FLOW);
        }
    }

    private static long sizeOf(Envelope envelope) {
        return (long) DecodedSize.weight(envelope.message()) + MESSAGE_BYTES;
    }

    private long spaceFor(long size) {
        return Math.min(size, maxBytes / 4);
    }

    private boolean hasSpace(Flow flow, long size) {
        long space = spaceFor(size);
        long excess = size - space;
        return flow.queue.size() < maxFlowMessages
                && flow.bytes + space <= maxBytes / 2
                && (excess == 0 || excessBytes == 0 || excessBytes + excess <= maxBytes / 2);
    }

    private void append(Flow flow, Envelope envelope, long size) {
        flow.queue.add(envelope);
        flow.hasGrown |= flow.queue.size() > SMALL_FLOW_MESSAGES;
        count(flow, 1, size);
        schedule(flow);
    }

    /** Counts a message that has entered (1) or left (-1) a flow. */
    private void count(Flow flow, int sign, long size) {
        messages += sign;
        if (!flow.isLossless) {
            flow.bytes += sign * spaceFor(size);
            bytes += sign * spaceFor(size);
            excessBytes += sign * (size - spaceFor(size));
        }
        if (flow.hasGrown && flow.queue.isEmpty()) {
            flow.hasGrown = false;
            flow.queue = new ArrayDeque<>(1);
        }
    }

    private Tier tierOf(Flow flow) {
        if (flow.isCongested) {
            return flow.isStalled ? stalled : congested;
        }
        return flow.isData ? data : urgent;
    }

    private void schedule(Flow flow) {
        if (flow.isScheduled || !flow.isReady()) {
            return;
        }
        Tier tier = tierOf(flow);
        // Neither a tier nor a flow saves up turns while it is idle.
        tier.turn = Math.max(tier.turn, turn);
        flow.turn = tier.equals(flow.tier) ? Math.max(flow.turn, tier.flowTurn) : tier.flowTurn;
        flow.tier = tier;
        flow.ticket = tickets++;
        flow.isScheduled = true;
        tier.flows.add(flow);
    }

    /** A backlog that may lose messages. The highest penalty is first. */
    private record Victim(Flow flow, double penalty) implements Comparable<Victim> {
        private static final Comparator<Victim> ORDER =
                Comparator.comparingDouble(Victim::penalty).reversed().thenComparingLong(victim -> victim.flow.ticket);

        @Override
        public int compareTo(Victim other) {
            return ORDER.compare(this, other);
        }
    }

    private void evict(Collection<Envelope> evicted) {
        long now = clock.getAsLong();
        pruneBacklogs();
        PriorityQueue<Victim> victims = new PriorityQueue<>(backlogs.stream()
                .map(flow -> new Victim(flow, flow.lossesAt(now) + ageSeconds(flow, now)))
                .toList());
        while (bytes > maxBytes - maxBytes / EVICTED_FRACTION) {
            Flow flow = victims.element().flow;
            Envelope newest = flow.queue.removeLast();
            count(flow, -1, sizeOf(newest));
            flow.lost(now);
            evicted.add(newest);
            if (flow.bytes == 0) {
                victims.remove();
            }
        }
    }

    private void pruneBacklogs() {
        backlogs.forEach(flow -> flow.isListed = flow.bytes > 0);
        backlogs.removeIf(flow -> !flow.isListed);
    }

    /** The age that counts against a backlog. */
    private double ageSeconds(Flow flow, long nowNanos) {
        if (flow.bytes < bytes / backlogs.size() / 2) {
            return 0;
        }
        // Turns go by bytes, so messages above the average size have to wait longer through no fault of theirs.
        double relativeSize = (double) flow.bytes / flow.queue.size() * messages / bytes;
        // At least 1 ns, so that a large backlog is ahead of a small one however coarse the clock is.
        return Math.max(1, nowNanos - flow.busySinceNanos) / 1e9 / Math.max(1, relativeSize);
    }

    @Override
    public String toString() {
        return messages + " messages of " + bytes + " bytes";
    }
}
