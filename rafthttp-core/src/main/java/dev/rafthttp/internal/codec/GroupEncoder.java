package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Writes the messages of groups as {@link GroupFrames}, between the ordinary frames of a stream. Repeated heartbeats are collected
 * until {@link #flush}, so that all of a batch share one frame. Belongs to the thread that writes the stream.
 */
public final class GroupEncoder {
    private final FrameEncoder frames;
    private final int maxSlots;
    private final List<Slot> slots = new ArrayList<>();
    private final Map<Long, Slot> byGroup = new HashMap<>();

    /** The slots with repeats that have not been written. */
    private final BitSet repeated = new BitSet();

    /** Picks the slot that is given up. If more groups than slots take turns, the least recently used would never be hit. */
    private final SplittableRandom victims = new SplittableRandom(0);

    private static final class Slot {
        private final int number;
        private final long group;
        private final AppendState appends = new AppendState();
        private @Nullable Message kept;
        private int repeats;

        Slot(int number, long group) {
            this.number = number;
            this.group = group;
        }
    }

    /**
     * Begins with an empty table.
     *
     * @param frames writes the stream's ordinary frames
     * @param maxSlots the size of the reader's table, 1 or more
     */
    public GroupEncoder(FrameEncoder frames, int maxSlots) {
        this.frames = frames;
        this.maxSlots = Math.min(maxSlots, GroupFrames.MAX_SLOTS);
    }

    /** Appends a message of a group, or notes it for the next {@link #flush} if it repeats the last heartbeat. */
    public void encode(long group, Message message, FrameBuffer out) {
        Slot slot = byGroup.get(group);
        if (slot == null) {
            slot = bind(group, out);
        } else if (GroupFrames.isHeartbeat(message.getType()) && message.equals(slot.kept)) {
            slot.repeats++;
            repeated.set(slot.number);
            return;
        } else if (slot.repeats > 0) {
            flush(out);
        }
        boolean keeps = frames instanceof MessageEncoder && GroupFrames.mayBeKept(message);
        if (keeps) {
            slot.kept = message;
        }
        out.putByte(keeps ? GroupFrames.KEEP : GroupFrames.SELECT);
        out.putVarint(slot.number);
        if (frames instanceof MsgAppV2Encoder compact) {
            compact.encode(message, slot.appends, out);
        } else {
            frames.encode(message, out);
        }
    }

    private Slot bind(long group, FrameBuffer out) {
        Slot slot;
        if (slots.size() < maxSlots) {
            slot = new Slot(slots.size(), group);
            slots.add(slot);
        } else {
            Slot victim = slots.get(victims.nextInt(maxSlots));
            if (victim.repeats > 0) {
                flush(out);
            }
            byGroup.remove(victim.group);
            slot = new Slot(victim.number, group);
            slots.set(slot.number, slot);
        }
        byGroup.put(group, slot);
        out.putByte(GroupFrames.BIND);
        out.putVarint(slot.number);
        out.putVarint(group);
        return slot;
    }

    /** Appends the repeats that have been noted. To be called at the end of each batch. */
    public void flush(FrameBuffer out) {
        while (!repeated.isEmpty()) {
            out.putByte(GroupFrames.REPEAT);
            out.putVarint(repeated.cardinality());
            int end = 0;
            for (int first = repeated.nextSetBit(0); first >= 0; first = repeated.nextSetBit(end)) {
                long gap = (long) first - end;
                end = repeated.nextClearBit(first);
                putRun(gap, end - first, out);
                written(first, end);
            }
        }
    }

    private static void putRun(long gap, int length, FrameBuffer out) {
        out.putVarint((gap << 1) | (length > 1 ? 1 : 0));
        if (length > 1) {
            out.putVarint(length);
        }
    }

    private void written(int first, int end) {
        for (int number = first; number < end; number++) {
            if (--slots.get(number).repeats == 0) {
                repeated.clear(number);
            }
        }
    }
}
