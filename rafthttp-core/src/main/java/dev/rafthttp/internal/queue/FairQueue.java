package dev.rafthttp.internal.queue;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.queue.Flow.Priority;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A queue that schedules the messages of many peers and Raft groups fairly. The queue is neither thread-safe nor
 * bounded: its owner must provide locking, and call {@link #drop} to limit its size.
 *
 * <p>Messages within a {@link Flow} are dequeued in order. Flows of equal priority receive an equal share of bytes,
 * using deficit round robin (Shreedhar and Varghese, 1995). Urgent flows are served first. A flow whose messages are
 * dropped is demoted for a few seconds. All demoted flows together receive only a small share, regardless of their
 * number.
 */
public final class FairQueue {
    private static final int QUANTUM_BYTES = 4 << 10;

    /** Approximate framing overhead per message, so that even empty messages have a cost. */
    static final int FRAME_BYTES = 16;

    /**
     * The number of idle flows that may always be retained, to preserve their loss scores and deficits. One more idle
     * flow is allowed for each KiB of queued messages.
     */
    private static final int MIN_IDLE_FLOWS = 64;

    private final LongSupplier clock;
    private final RoundRobin[] rounds = {
        new RoundRobin(Priority.URGENT, 0),
        new RoundRobin(Priority.NORMAL, 1),
        new RoundRobin(Priority.CONGESTED, 8),
        new RoundRobin(Priority.STALLED, 64)
    };

    private Map<Flow.Key, Flow> flows = new HashMap<>();

    /** Caches the most recently used flow, to avoid a map lookup when consecutive messages belong to the same flow. */
    private @Nullable Flow recent;

    private int flowsAfterSweep;
    private int heldFlows;
    private long sequence;
    private int messages;
    private long bytes;
    private long urgentBytes;

    /** The scheduled flows of one priority. */
    private final class RoundRobin {
        private final Priority priority;

        /** The scheduling cost per byte. A priority with a higher weight receives a smaller share. */
        private final int weight;

        private Deque<Flow> turns = new ArrayDeque<>(1);

        /**
         * How much more this priority has been served than the others, measured in bytes multiplied by {@code weight}.
         * The priority with the lowest value is served next.
         */
        private long lead;

        RoundRobin(Priority priority, int weight) {
            this.priority = priority;
            this.weight = weight;
        }

        /** Returns the next flow to serve. Empty, held and demoted flows are removed when they reach the front. */
        @Nullable Flow current() {
            for (Flow flow = turns.peek(); flow != null; flow = turns.peek()) {
                if (flow.priority.compareTo(priority) > 0 || (flow.deficit > 0 && !flow.isReady())) {
                    reschedule();
                } else if (flow.deficit > 0) {
                    return flow;
                } else {
                    flow.deficit += QUANTUM_BYTES;
                    turns.add(turns.remove());
                }
            }
            return null;
        }

        void reschedule() {
            Flow flow = turns.remove();
            flow.scheduled = false;
            schedule(flow);
        }
    }

    /** @param clock a nanosecond clock such as {@link System#nanoTime} */
    public FairQueue(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * Adds a message. If its flow already contains {@code maxFlowMessages} messages, records a drop and returns false
     * instead.
     */
    public boolean offer(QueuedMessage message, int maxFlowMessages) {
        Flow flow = flowOf(message.envelope());
        if (flow.messages() >= maxFlowMessages) {
            flow.recordLoss(Priority.CONGESTED, clock.getAsLong());
            return false;
        }
        add(flow, message);
        return true;
    }

    void add(Flow flow, QueuedMessage message) {
        if (flow.lossScore() > 0) {
            flow.decayLosses(clock.getAsLong());
        }
        if (flow.messages() == 0) {
            flow.backlogStart = sequence;
            if (flow.key.group() != Envelope.NO_GROUP) {
                // Reset the deficit. Otherwise, a group that has sent one large entry would have to wait until each of
                // the other groups, possibly thousands, had sent the same number of bytes.
                flow.deficit = QUANTUM_BYTES;
            }
        }
        sequence++;
        flow.add(message);
        count(flow, 1, message.bytes);
        schedule(flow);
    }

    private void count(Flow flow, int messageDelta, long byteDelta) {
        messages += messageDelta;
        bytes += byteDelta;
        if (!flow.key.bulk()) {
            urgentBytes += byteDelta;
        }
    }

    private void schedule(Flow flow) {
        if (!flow.scheduled && flow.isReady()) {
            flow.scheduled = true;
            flow.deficit = QUANTUM_BYTES;
            rounds[flow.priority.ordinal()].turns.add(flow);
        }
    }

    /**
     * Removes and returns the next message. Returns null if no flow is ready, if that message exceeds {@code maxSize},
     * or if it is a bulk message and {@code bulk} is false.
     */
    @Nullable QueuedMessage poll(int maxSize, boolean bulk) {
        RoundRobin round = nextRound();
        if (round == null) {
            return null;
        }
        Flow flow = round.turns.element();
        QueuedMessage message = flow.first();
        if (message.size() > maxSize || (!bulk && flow.key.bulk())) {
            return null;
        }
        long cost = (long) message.size() + FRAME_BYTES;
        flow.deficit -= cost;
        chargeRound(round, cost);
        if (flow.priority != round.priority) {
            round.reschedule();
        }
        remove(flow, message);
        return message;
    }

    /**
     * Among the priorities with a ready flow, returns the one that has been served least. The urgent priority has a
     * weight of zero, so it is always served first.
     */
    private @Nullable RoundRobin nextRound() {
        RoundRobin next = null;
        for (RoundRobin round : rounds) {
            if (round.current() != null && (next == null || round.lead < next.lead)) {
                next = round;
            }
        }
        return next;
    }

    private void chargeRound(RoundRobin served, long cost) {
        long base = served.lead;
        for (RoundRobin round : rounds) {
            round.lead = Math.max(0, round.lead - base);
        }
        served.lead = cost * served.weight;
    }

    private void remove(Flow flow, QueuedMessage message) {
        flow.remove(message);
        count(flow, -1, -message.bytes);
        if (messages == 0 && heldFlows == 0 && flows.size() > MIN_IDLE_FLOWS) {
            sweep();
        }
    }

    /**
     * Drops the newest messages from the flows selected by the {@link DropPolicy}.
     *
     * @param targetBytes the number of bytes to drop, if possible
     * @param keptUrgentBytes urgent messages are dropped only while their total size exceeds this value
     */
    public List<QueuedMessage> drop(long targetBytes, long keptUrgentBytes) {
        long now = clock.getAsLong();
        List<Flow> victims = new ArrayList<>();
        for (Flow flow : flows.values()) {
            if (flow.canDropLast()) {
                flow.decayLosses(now);
                victims.add(flow);
            }
        }
        DropPolicy.sort(victims, sequence);
        List<QueuedMessage> dropped = new ArrayList<>();
        long maxBytes = bytes - targetBytes;
        for (Flow flow : victims) {
            while (bytes > maxBytes && flow.canDropLast() && (flow.key.bulk() || urgentBytes > keptUrgentBytes)) {
                dropped.add(flow.last());
                flow.recordLoss(Priority.CONGESTED, now);
                remove(flow, flow.last());
            }
        }
        return dropped;
    }

    /** Removes and returns all messages, preserving the order within each flow. */
    public List<QueuedMessage> drain() {
        return drain(flow -> true);
    }

    List<QueuedMessage> drain(Predicate<Flow> selected) {
        List<QueuedMessage> drained = new ArrayList<>(messages);
        for (Flow flow : flows.values()) {
            while (flow.messages() > 0 && selected.test(flow)) {
                drained.add(flow.first());
                remove(flow, flow.first());
            }
        }
        return drained;
    }

    /** Demotes a flow whose messages the receiver is dropping. */
    void markStalled(Flow.Key key) {
        Flow flow = flows.get(key);
        if (flow != null) {
            flow.recordLoss(Priority.STALLED, clock.getAsLong());
        }
    }

    /**
     * Suspends delivery from the envelope's flow until the flow is {@linkplain #resume resumed}. The flow must not
     * already be held.
     */
    Flow hold(Envelope envelope) {
        Flow flow = flowOf(envelope);
        flow.held = true;
        heldFlows++;
        return flow;
    }

    void resume(Flow flow) {
        flow.held = false;
        heldFlows--;
        schedule(flow);
    }

    boolean hasMessagesOf(long peer) {
        return flows.values().stream().anyMatch(flow -> flow.key.peer() == peer && flow.messages() > 0);
    }

    @Nullable Flow find(Flow.Key key) {
        return flows.get(key);
    }

    Flow flowOf(Envelope envelope) {
        if (recent != null && recent.key.matches(envelope)) {
            return recent;
        }
        Flow.Key key = Flow.Key.of(envelope);
        Flow flow = flows.get(key);
        if (flow == null) {
            if (flows.size() > flowsAfterSweep + MIN_IDLE_FLOWS + (bytes >> 10)) {
                sweep();
            }
            flow = new Flow(key);
            flows.put(key, flow);
        }
        recent = flow;
        return flow;
    }

    /** Discards idle flows. The collections are reallocated, because they never shrink their backing arrays. */
    private void sweep() {
        Map<Flow.Key, Flow> active = new HashMap<>();
        flows.values().stream().filter(flow -> !flow.isIdle()).forEach(flow -> active.put(flow.key, flow));
        flows = active;
        flowsAfterSweep = active.size();
        recent = null;
        for (RoundRobin round : rounds) {
            round.turns.removeIf(Flow::isIdle);
            round.turns = new ArrayDeque<>(round.turns);
        }
    }

    public int messages() {
        return messages;
    }

    /** Returns the heap usage of the queued messages. */
    public long bytes() {
        return bytes;
    }

    long urgentBytes() {
        return urgentBytes;
    }
}
