package dev.rafthttp.internal.stats;

import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.MessageType;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Counts the messages that are written or read together on one lane. Those of one type that follow each other make one
 * entry in the statistics, so that counters, also those of other threads, are touched once for many messages. One thread at a
 * time.
 */
public final class BatchCounter {
    private final Lane lane;
    private final Entry entry;
    private @Nullable MessageType type;
    private int messages;
    private long bytes;

    /** A kind of entry: {@link PeerStats#sent} or {@link PeerStats#received}. */
    @FunctionalInterface
    public interface Entry {
        void enter(Lane lane, MessageType type, int messages, long bytes);
    }

    public BatchCounter(Lane lane, Entry entry) {
        this.lane = lane;
        this.entry = entry;
    }

    /**
     * Counts a message.
     *
     * @param frameBytes the size of its frame
     */
    public void add(MessageType typeOfNext, long frameBytes) {
        if (typeOfNext != type) {
            enter();
            type = typeOfNext;
        }
        messages++;
        bytes += frameBytes;
    }

    /** Enters what has been counted since the last entry. */
    public void enter() {
        if (messages > 0) {
            int counted = messages;
            long size = bytes;
            messages = 0;
            bytes = 0;
            entry.enter(lane, Objects.requireNonNull(type), counted, size);
        }
    }
}
