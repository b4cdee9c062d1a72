package dev.rafthttp.relay.traffic;

import dev.rafthttp.raftpb.MessageType;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages from one member to another. Every received message is forwarded, dropped or still in flight.
 * Thread-safe.
 */
public final class DirectionCounts {
    /** All message types. Their numbers are contiguous from 0, so they can be used as array indexes. */
    private static final MessageType[] TYPES = MessageType.values();

    private final LongAdder[] in = adders();
    private final LongAdder[] out = adders();
    private final Map<Drop, LongAdder> dropped = new ConcurrentHashMap<>();
    private final LongAdder inDoubt = new LongAdder();
    private final LongAdder undecodable = new LongAdder();
    private final LongAdder corrupt = new LongAdder();

    /**
     * The number of in-flight snapshots. They do not count as forwarded yet, because the receiver may still reject
     * them.
     */
    private final AtomicInteger snapshots = new AtomicInteger();

    private record Drop(MessageType type, String reason) {}

    /** The counters for one message type. */
    public record TypeCounts(long in, long out, Map<String, Long> dropped) {}

    private static LongAdder[] adders() {
        LongAdder[] adders = new LongAdder[TYPES[TYPES.length - 1].getNumber() + 1];
        for (int i = 0; i < adders.length; i++) {
            adders[i] = new LongAdder();
        }
        return adders;
    }

    /**
     * Counts a received message, either when the transport delivers it to the relay or when the transport drops it.
     * The transport's own count of received messages is not used, because it may still drop such a message.
     */
    public void in(MessageType type) {
        in[type.getNumber()].increment();
    }

    /** Counts forwarded messages. */
    public void out(MessageType type, int messages) {
        out[type.getNumber()].add(messages);
    }

    void snapshotStarted() {
        snapshots.incrementAndGet();
    }

    /**
     * Records that the receiver rejected an in-flight snapshot. The caller is responsible for counting it as dropped.
     */
    void snapshotRejected() {
        decrementSnapshots();
    }

    /** Counts a finished snapshot as forwarded, unless it was rejected or never started. */
    public void snapshotEnded() {
        if (decrementSnapshots()) {
            out(MessageType.MsgSnap, 1);
        }
    }

    private boolean decrementSnapshots() {
        return snapshots.getAndUpdate(count -> Math.max(0, count - 1)) > 0;
    }

    public void dropped(MessageType type, String reason) {
        dropped.computeIfAbsent(new Drop(type, reason), any -> new LongAdder()).increment();
    }

    /** Counts messages written to a stream that failed before their delivery was confirmed. */
    public void inDoubt(long messages) {
        inDoubt.add(messages);
    }

    /** Counts a post or snapshot header that could not be decoded. */
    public void undecodable() {
        undecodable.increment();
    }

    /** Counts a stream that was closed because of invalid framing. */
    public void corrupt() {
        corrupt.increment();
    }

    long droppedSum() {
        return dropped.values().stream().mapToLong(LongAdder::sum).sum();
    }

    public long inDoubtSum() {
        return inDoubt.sum();
    }

    public long undecodableSum() {
        return undecodable.sum();
    }

    public long corruptSum() {
        return corrupt.sum();
    }

    /** Returns the counters of each message type that has been seen. */
    public Map<MessageType, TypeCounts> types() {
        Map<MessageType, Map<String, Long>> drops = new EnumMap<>(MessageType.class);
        dropped.forEach((drop, count) ->
                drops.computeIfAbsent(drop.type(), any -> new TreeMap<>()).put(drop.reason(), count.sum()));
        Map<MessageType, TypeCounts> types = new EnumMap<>(MessageType.class);
        for (MessageType type : TYPES) {
            long received = in[type.getNumber()].sum();
            long forwarded = out[type.getNumber()].sum();
            Map<String, Long> lost = drops.getOrDefault(type, Map.of());
            if (received > 0 || forwarded > 0 || !lost.isEmpty()) {
                types.put(type, new TypeCounts(received, forwarded, lost));
            }
        }
        return types;
    }
}
