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
 * Encodes group messages as {@link GroupFrames}, interleaved with the ordinary frames of a stream. Repeated heartbeats
 * are deferred until {@link #flush}, so that they share one frame. Confined to the stream's writer.
 */
public final class GroupEncoder {
    private final FrameEncoder frames;
    private final int maxSlots;
    private final List<Slot> slots = new ArrayList<>();
    private final Map<Long, Slot> byGroup = new HashMap<>();

    /** The slots whose repeated heartbeats have not been written yet. */
    private final BitSet repeated = new BitSet();

    /**
     * Used to pick a random slot to evict. LRU eviction is avoided because every lookup would miss if there were more
     * groups than slots and the groups sent messages in round-robin order.
     */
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
     * @param frames encodes the ordinary frames
     * @param maxSlots the size of the reader's slot table, at least 1
     */
    public GroupEncoder(FrameEncoder frames, int maxSlots) {
        this.frames = frames;
        this.maxSlots = Math.min(maxSlots, GroupFrames.MAX_SLOTS);
    }

    /**
     * Appends a group message. If the message is identical to the group's last heartbeat, it is deferred until {@link
     * #flush}.
     */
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

    /** Appends the deferred heartbeats. Must be called before each write. */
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
