package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a stream that interleaves {@link GroupFrames} with ordinary frames. The slot table grows, up to a limit, as
 * the writer binds slots. Repeated heartbeats are delivered without allocation.
 */
public final class GroupDecoder implements FrameDecoder {
    private static final int VARINT_BITS = 7;
    private static final int VARINT_MASK = 0x7F;

    private final AbstractFrameDecoder frames;
    private final MemberId sender;
    private final int maxSlots;
    private final List<Slot> slots = new ArrayList<>();
    private final EnvelopeSink envelopeSink = new EnvelopeSink();
    private @Nullable FrameSink out;
    private Expected expected = Expected.TYPE;

    // The varint that is being read.
    private long varint;
    private int shift;

    // State of the current frame.
    private int type;
    private int number;
    private int repeatsLeft;
    private int runLeft;

    private enum Expected {
        /** Expecting the first byte of a frame, or the remainder of an ungrouped frame. */
        TYPE,
        SLOT,
        GROUP,
        MESSAGE,
        REPEAT_COUNT,
        RUN,
        RUN_LENGTH,
        /** No input is needed: a run of repeated heartbeats is being delivered. */
        REPEATS
    }

    private static final class Slot {
        private final long group;
        private final AppendState appends = new AppendState();
        private @Nullable Envelope kept;

        Slot(long group) {
            this.group = group;
        }
    }

    /**
     * @param frames decodes the ordinary frames; closed with this decoder
     * @param sender the member that writes the stream
     */
    public GroupDecoder(AbstractFrameDecoder frames, MemberId sender, int maxSlots) {
        this.frames = frames;
        this.sender = sender;
        this.maxSlots = maxSlots;
    }

    @Override
    public void decode(ByteBuffer in, FrameSink sink) {
        out = sink;
        frames.decode(in, envelopeSink, this);
    }

    /** Performs one decoding step and returns whether decoding can continue. See {@link AbstractFrameDecoder#step}. */
    boolean step() {
        return switch (expected) {
            case TYPE -> type();
            case MESSAGE -> frames.step(envelopeSink);
            case REPEATS -> repeats();
            default -> varint();
        };
    }

    private boolean type() {
        int next = frames.isAtFrameBoundary() ? frames.peekByte() : -1;
        if (next < GroupFrames.BIND || next > GroupFrames.REPEAT) {
            return frames.step(envelopeSink);
        }
        type = frames.nextByte();
        expected = type == GroupFrames.REPEAT ? Expected.REPEAT_COUNT : Expected.SLOT;
        return true;
    }

    private boolean varint() {
        for (int next = frames.nextByte(); next >= 0; next = frames.nextByte()) {
            if (shift == Long.SIZE - 1 && next > 1) {
                throw corrupt("varint exceeds 64 bits");
            }
            varint |= (long) (next & VARINT_MASK) << shift;
            shift += VARINT_BITS;
            if (next <= VARINT_MASK) {
                long value = varint;
                varint = 0;
                shift = 0;
                onVarint(value);
                return true;
            }
        }
        return false;
    }

    private void onVarint(long value) {
        switch (expected) {
            case SLOT -> slot(value);
            case GROUP -> bind(value);
            case REPEAT_COUNT -> {
                repeatsLeft = checkRange("repeat count", value, 1, slots.size());
                number = 0;
                expected = Expected.RUN;
            }
            case RUN -> {
                number += checkRange("run gap", value >>> 1, 0, slots.size() - number - 1);
                runLeft = 1;
                expected = (value & 1) == 0 ? Expected.REPEATS : Expected.RUN_LENGTH;
            }
            case RUN_LENGTH -> {
                runLeft = checkRange("run length", value, 2, Math.min(repeatsLeft, slots.size() - number));
                expected = Expected.REPEATS;
            }
            default -> throw new IllegalStateException("unexpected varint in state " + expected);
        }
    }

    private void slot(long value) {
        if (type == GroupFrames.BIND) {
            number = checkRange("bind slot", value, 0, Math.min(slots.size(), maxSlots - 1));
            expected = Expected.GROUP;
        } else if (type == GroupFrames.KEEP && !(frames instanceof MessageDecoder)) {
            throw corrupt("unexpected KEEP frame on the msgapp stream");
        } else {
            number = checkRange("message slot", value, 0, slots.size() - 1);
            frames.enterGroup(slots.get(number).appends);
            expected = Expected.MESSAGE;
        }
    }

    private void bind(long group) {
        if (group == Envelope.NO_GROUP) {
            throw corrupt("slot " + number + " cannot be bound to group 0");
        }
        if (number == slots.size()) {
            slots.add(new Slot(group));
        } else {
            slots.set(number, new Slot(group));
        }
        expected = Expected.TYPE;
    }

    private boolean repeats() {
        Envelope kept = slots.get(number).kept;
        if (kept == null) {
            throw corrupt("no cached heartbeat to repeat for slot " + number);
        }
        number++;
        repeatsLeft--;
        if (--runLeft == 0) {
            expected = repeatsLeft == 0 ? Expected.TYPE : Expected.RUN;
        }
        return sink().envelope(kept, 0);
    }

    private FrameSink sink() {
        return Objects.requireNonNull(out);
    }

    private int checkRange(String what, long value, int min, int max) {
        if (value < min || value > max) {
            throw corrupt("invalid " + what + " " + Long.toUnsignedString(value) + ": expected " + min + " to " + max
                    + " (" + slots.size() + " slots bound)");
        }
        return (int) value;
    }

    private CorruptFrameException corrupt(String what) {
        return new CorruptFrameException(offset() - 1, what);
    }

    /** Wraps a decoded message in an envelope if a group is selected. */
    private final class EnvelopeSink implements FrameSink {
        @Override
        public boolean message(Message message, int encodedBytes) {
            if (expected == Expected.TYPE) {
                return sink().message(message, encodedBytes);
            }
            Slot slot = slots.get(number);
            Envelope envelope = new Envelope(sender, slot.group, message);
            if (type == GroupFrames.KEEP) {
                if (encodedBytes - Long.BYTES > GroupFrames.MAX_KEPT_BYTES || !GroupFrames.mayBeKept(message)) {
                    throw corrupt("cannot cache " + LogText.type(message) + " of " + (encodedBytes - Long.BYTES)
                            + " bytes: only plain heartbeats and heartbeat responses of up to "
                            + GroupFrames.MAX_KEPT_BYTES + " bytes can be cached");
                }
                slot.kept = envelope;
            }
            frames.enterGroup(null);
            expected = Expected.TYPE;
            return sink().envelope(envelope, encodedBytes);
        }

        @Override
        public void linkHeartbeat() {
            if (expected != Expected.TYPE) {
                throw corrupt("link heartbeat in a group frame");
            }
            sink().linkHeartbeat();
        }

        @Override
        public boolean reserve(long totalBytes, int copiedBytes) {
            return sink().reserve(totalBytes, copiedBytes);
        }

        @Override
        public boolean allowLongStep() {
            return sink().allowLongStep();
        }
    }

    @Override
    public boolean isAtFrameBoundary() {
        return expected == Expected.TYPE && frames.isAtFrameBoundary();
    }

    @Override
    public long offset() {
        return frames.offset();
    }
}
