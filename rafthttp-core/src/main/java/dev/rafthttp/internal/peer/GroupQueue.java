package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.util.LongMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * The messages of groups that wait for one lane: a queue for each group, served by deficit round robin (Shreedhar and Varghese, 1995),
 * so that groups share the lane by bytes.
 *
 * <p>A group may queue only as many bytes as stay free (Choudhury and Hahne, 1998). One that floods therefore takes half of the space
 * and loses its own messages, and any number of them leave some space for the others.
 *
 * <p>Any thread; guarded by its own lock. A group without messages takes no memory, and the steady state allocates nothing.
 */
public final class GroupQueue {
    /** What a group may send in one turn. */
    private static final int QUANTUM_BYTES = 16 << 10;

    /** What a message counts beside its size, for its objects. */
    private static final int MESSAGE_BYTES = 128;

    /** The queue of a group that never had more messages than this is small enough to be used again. */
    private static final int SMALL_MESSAGES = 4;

    private final int maxMessagesOfGroup;
    private final long maxBytes;
    private final LongMap<Flow> flows = new LongMap<>();

    /** The groups that have messages, in the order of their turns; and those among them that were found to be paused. */
    private final ArrayDeque<Flow> active = new ArrayDeque<>();

    private final List<Flow> parked = new ArrayList<>();
    private final ArrayDeque<Flow> unused = new ArrayDeque<>();
    private Set<Long> paused = Set.of();
    private long bytes;

    /** Also read without the lock. */
    private volatile int messages;

    private static final class Flow {
        private final ArrayDeque<Envelope> queue = new ArrayDeque<>(SMALL_MESSAGES);
        private long group;
        private long bytes;
        private long deficit;
        private boolean hasGrown;
    }

    public GroupQueue(int maxMessagesOfGroup, long maxBytes) {
        this.maxMessagesOfGroup = maxMessagesOfGroup;
        this.maxBytes = maxBytes;
    }

    private static long sizeOf(Envelope envelope) {
        return (long) DecodedSize.weight(envelope.message()) + MESSAGE_BYTES;
    }

    /** A large message counts as a quarter of the space, so that it is accepted when little else waits. */
    private long spaceFor(long size) {
        return Math.min(size, maxBytes / 4);
    }

    /** Adds a message, or returns false if its group has no space for it. */
    public boolean offer(Envelope envelope) {
        long space = spaceFor(sizeOf(envelope));
        synchronized (this) {
            Flow flow = flows.get(envelope.group());
            long own = flow == null ? space : flow.bytes + space;
            if (own > maxBytes - bytes - space || (flow != null && flow.queue.size() >= maxMessagesOfGroup)) {
                return false;
            }
            if (flow == null) {
                flow = begin(envelope.group());
            }
            flow.queue.add(envelope);
            flow.hasGrown |= flow.queue.size() > SMALL_MESSAGES;
            flow.bytes = own;
            bytes += space;
            messages = messages + 1;
            return true;
        }
    }

    private Flow begin(long group) {
        Flow flow = unused.isEmpty() ? new Flow() : unused.pop();
        flow.group = group;
        flow.deficit = QUANTUM_BYTES;
        flows.put(group, flow);
        active.add(flow);
        return flow;
    }

    /**
     * Takes the next messages of groups that are not paused.
     *
     * @param enoughBytes no further message is taken after so many, by {@link GroupFrames#cost} or a little more
     */
    public synchronized void poll(Queue<Envelope> into, int maxMessages, long enoughBytes) {
        int taken = 0;
        long left = enoughBytes;
        while (taken < maxMessages && left > 0 && !active.isEmpty()) {
            Flow flow = active.element();
            long size = sizeOf(flow.queue.element());
            if (!paused.isEmpty() && paused.contains(flow.group)) {
                parked.add(active.remove());
            } else if (size > flow.deficit) {
                flow.deficit += QUANTUM_BYTES;
                active.add(active.remove());
            } else {
                into.add(take(flow, size));
                taken++;
                left -= size;
            }
        }
        messages = messages - taken;
    }

    private Envelope take(Flow flow, long size) {
        Envelope next = flow.queue.remove();
        flow.deficit -= size;
        flow.bytes -= spaceFor(size);
        bytes -= spaceFor(size);
        if (flow.queue.isEmpty()) {
            active.remove();
            flows.remove(flow.group);
            if (!flow.hasGrown && unused.size() < GroupFrames.MAX_SLOTS) {
                unused.push(flow);
            }
        }
        return next;
    }

    /** Takes all messages, also those of paused groups. */
    public synchronized Queue<Envelope> drain() {
        Queue<Envelope> all = new ArrayDeque<>();
        pause(Set.of());
        poll(all, Integer.MAX_VALUE, Long.MAX_VALUE);
        return all;
    }

    /** From now on exactly these groups are left out. */
    synchronized void pause(Set<Long> groups) {
        paused = groups;
        active.addAll(parked);
        parked.clear();
    }

    public int messages() {
        return messages;
    }

    synchronized long bytes() {
        return bytes;
    }
}
