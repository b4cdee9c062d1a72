package dev.rafthttp.support;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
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
 * <p>A flow may fill half of the queue. When the whole queue is full, it drops the newest messages of the largest
 * backlogs. Size alone would let thousands of stalled or flooding groups, each with a small backlog, displace one
 * healthy group with large entries, so history counts too:
 *
 * <ul>
 *   <li>A flow that loses messages is <i>congested</i> for a second or more. It only gets space that is free,
 *       is served at a lower rate, and loses messages first.
 *   <li>A backlog that has formed in the last second may be a burst. It loses messages only after older ones of at
 *       least half the average size.
 * </ul>
 */
public final class FairQueue {
    /** What a message counts beside its {@linkplain Messages#weight weight}: about the heap of its objects. */
    private static final int MESSAGE_BYTES = 200;

    /** What a message counts beside its weight when flows take turns: about its framing. */
    private static final int FRAME_BYTES = 16;

    /** A healthy group drains its backlog much sooner. Also how long congestion lasts after a loss. */
    private static final long STANDING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long each rejected message prolongs congestion. A flow that offers fewer than 100 per second recovers. */
    private static final long PROLONGATION_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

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
    private final Tier urgent = new Tier(1);
    private final Tier data = new Tier(1);
    private final Tier congested = new Tier(8);
    private final Tier[] tiers = {urgent, data, congested};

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
        private long busySinceNanos;
        private boolean isCongested;
        private long congestedUntilNanos;

        // Its place in a tier: the virtual time of its next message, and a number that orders equal times.
        private boolean isScheduled;
        private @Nullable Tier tier;
        private long turn;
        private long ticket;

        private Flow(boolean isData) {
            this.isData = isData;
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
        if (flow.isCongested && clock.getAsLong() - flow.congestedUntilNanos > 0) {
            flow.isCongested = false;
        }
        if (!hasSpace(flow, size)) {
            rejected(flow, clock.getAsLong());
            return false;
        }
        append(flow, envelope, size);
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

    /** Makes a flow congested for a second, because its messages are being dropped further on. */
    public void markCongested(MemberId peer, long group, Lane lane) {
        Flow flow = flows.get(new Key(peer.value(), group, lane == Lane.MSGAPP));
        if (flow != null) {
            congest(flow, clock.getAsLong() + STANDING_NANOS);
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
            if (first.isReady() && (!first.isCongested || tier.equals(congested))) {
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

    /** Idle flows are kept for their turn and their congestion, until there are too many. */
    private void forgetIdleFlows() {
        if (flows.size() >= sweepAtFlows) {
            flows.values().removeIf(Flow::isIdle);
            for (Tier tier : tiers) {
                tier.flows.removeIf(Flow::isIdle);
            }
            sweepAtFlows = flows.size() + Math.max(1, maxBytes / BYTES_PER_IDLE_FLOW);
        }
    }

    private static long sizeOf(Envelope envelope) {
        return (long) Messages.weight(envelope.message()) + MESSAGE_BYTES;
    }

    private long spaceFor(long size) {
        return Math.min(size, maxBytes / 4);
    }

    private boolean hasSpace(Flow flow, long size) {
        long space = spaceFor(size);
        long excess = size - space;
        // Congested flows share what is free by dynamic thresholds (Choudhury and Hahne, 1998).
        long share = flow.isCongested ? maxBytes - bytes - space : maxBytes / 2;
        return flow.queue.size() < maxFlowMessages
                && flow.bytes + space <= share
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

    private void schedule(Flow flow) {
        if (flow.isScheduled || !flow.isReady()) {
            return;
        }
        Tier tier = flow.isCongested ? congested : flow.isData ? data : urgent;
        // Neither a tier nor a flow saves up turns while it is idle.
        tier.turn = Math.max(tier.turn, turn);
        flow.turn = tier.equals(flow.tier) ? Math.max(flow.turn, tier.flowTurn) : tier.flowTurn;
        flow.tier = tier;
        flow.ticket = tickets++;
        flow.isScheduled = true;
        tier.flows.add(flow);
    }

    private static void rejected(Flow flow, long nowNanos) {
        long left = flow.isCongested ? flow.congestedUntilNanos - nowNanos + PROLONGATION_NANOS : STANDING_NANOS;
        congest(flow, nowNanos + Math.min(left, STANDING_NANOS));
    }

    private static void congest(Flow flow, long untilNanos) {
        flow.isCongested = true;
        flow.congestedUntilNanos = untilNanos;
    }

    /** The order in which backlogs lose messages. */
    private enum Rank {
        /** Congested, or large and old. The largest is first. */
        STANDING,
        /** Large and new. The oldest is first. */
        BURST,
        /** The largest is first. */
        SMALL
    }

    /** @param key orders the flows of one rank */
    private record Victim(Flow flow, Rank rank, long key) implements Comparable<Victim> {
        private static final Comparator<Victim> ORDER = Comparator.comparing(Victim::rank)
                .thenComparingLong(Victim::key)
                .thenComparingLong(victim -> victim.flow.ticket);

        static Victim of(Flow flow, long largeBytes, long nowNanos) {
            boolean isLarge = flow.bytes >= largeBytes;
            long age = nowNanos - flow.busySinceNanos;
            if (flow.isCongested || (isLarge && age > STANDING_NANOS)) {
                return new Victim(flow, Rank.STANDING, -flow.bytes);
            }
            return isLarge ? new Victim(flow, Rank.BURST, -age) : new Victim(flow, Rank.SMALL, -flow.bytes);
        }

        @Override
        public int compareTo(Victim other) {
            return ORDER.compare(this, other);
        }
    }

    private void evict(Collection<Envelope> evicted) {
        long now = clock.getAsLong();
        List<Flow> backlogs =
                flows.values().stream().filter(flow -> flow.bytes > 0).toList();
        long largeBytes = bytes / backlogs.size() / 2;
        PriorityQueue<Victim> victims = new PriorityQueue<>(
                backlogs.stream().map(flow -> Victim.of(flow, largeBytes, now)).toList());
        while (bytes > maxBytes - maxBytes / EVICTED_FRACTION) {
            Flow flow = victims.remove().flow;
            Envelope newest = flow.queue.removeLast();
            count(flow, -1, sizeOf(newest));
            congest(flow, now + STANDING_NANOS);
            evicted.add(newest);
            if (flow.bytes > 0) {
                victims.add(Victim.of(flow, largeBytes, now));
            }
        }
    }

    @Override
    public String toString() {
        return messages + " messages of " + bytes + " bytes";
    }
}
