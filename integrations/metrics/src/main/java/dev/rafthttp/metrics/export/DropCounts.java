package dev.rafthttp.metrics.export;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.MessageType;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Counts dropped messages by lane, type and reason, in one direction. Any thread. The counts of a lane need about 3 KiB,
 * which are allocated when it drops its first message, because most lanes never drop any.
 */
final class DropCounts {
    private static final MessageType[] TYPES = MessageType.values();
    private static final DropReason[] REASONS = DropReason.values();

    private final AtomicReferenceArray<@Nullable AtomicLongArray> lanes =
            new AtomicReferenceArray<>(Lane.values().length);

    /** Receives what was counted. */
    interface Reader {
        void read(Lane lane, MessageType type, DropReason reason, long messages);
    }

    /** Counts a message. Returns whether it is the first of its lane, type and reason. */
    boolean add(Lane lane, MessageType type, DropReason reason) {
        AtomicLongArray counts = lanes.get(lane.ordinal());
        if (counts == null) {
            AtomicLongArray made = new AtomicLongArray((TYPES[TYPES.length - 1].getNumber() + 1) * REASONS.length);
            AtomicLongArray earlier = lanes.compareAndExchange(lane.ordinal(), null, made);
            counts = earlier == null ? made : earlier;
        }
        return counts.getAndIncrement(at(type, reason)) == 0;
    }

    private static int at(MessageType type, DropReason reason) {
        return type.getNumber() * REASONS.length + reason.ordinal();
    }

    /** Reads all counts that are not 0. */
    void forEach(Reader reader) {
        for (Lane lane : Lane.values()) {
            AtomicLongArray counts = lanes.get(lane.ordinal());
            if (counts == null) {
                continue;
            }
            for (MessageType type : TYPES) {
                for (DropReason reason : REASONS) {
                    long messages = counts.get(at(type, reason));
                    if (messages > 0) {
                        reader.read(lane, type, reason, messages);
                    }
                }
            }
        }
    }

    /** How many messages were dropped. */
    long sum() {
        long sum = 0;
        for (int lane = 0; lane < lanes.length(); lane++) {
            AtomicLongArray counts = lanes.get(lane);
            for (int i = 0; counts != null && i < counts.length(); i++) {
                sum += counts.get(i);
            }
        }
        return sum;
    }

    @Override
    public String toString() {
        return sum() + " messages dropped";
    }
}
