package dev.rafthttp.metrics.export;

import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.MessageType;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Stream;

/** Counts messages and their bytes by lane and type, in one direction. Any thread. */
final class MessageCounts {
    /** Their numbers go up from 0 without a gap. */
    private static final MessageType[] TYPES = MessageType.values();

    /** For each lane, the messages and the bytes of each type, side by side. */
    private final AtomicLongArray[] lanes = Stream.of(Lane.values())
            .map(lane -> new AtomicLongArray(2 * (TYPES[TYPES.length - 1].getNumber() + 1)))
            .toArray(AtomicLongArray[]::new);

    /** Receives what was counted. */
    interface Reader {
        void read(Lane lane, MessageType type, long messages, long bytes);
    }

    /** Counts messages. Returns whether they are the first of their lane and type. */
    boolean add(Lane lane, MessageType type, int messages, long bytes) {
        AtomicLongArray counts = lanes[lane.ordinal()];
        int at = 2 * type.getNumber();
        counts.getAndAdd(at + 1, bytes);
        return counts.getAndAdd(at, messages) == 0;
    }

    /** Reads the counts of all lanes and types of which there was any message. */
    void forEach(Reader reader) {
        for (Lane lane : Lane.values()) {
            AtomicLongArray counts = lanes[lane.ordinal()];
            for (MessageType type : TYPES) {
                long messages = counts.get(2 * type.getNumber());
                if (messages > 0) {
                    reader.read(lane, type, messages, counts.get(2 * type.getNumber() + 1));
                }
            }
        }
    }

    /** The bytes of all messages. */
    long bytes() {
        long sum = 0;
        for (AtomicLongArray counts : lanes) {
            for (int i = 1; i < counts.length(); i += 2) {
                sum += counts.get(i);
            }
        }
        return sum;
    }

    @Override
    public String toString() {
        return bytes() + " bytes of messages";
    }
}
