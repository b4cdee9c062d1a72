package dev.rafthttp.internal.codec;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads an Entry directly from a buffer, without protobuf's parser. It reads only entries in the form that every Raft
 * library writes: known fields in the order of their numbers, each at most once. The caller gives all other entries to
 * protobuf.
 *
 * <p>Raft's entries are many and small. For them, protobuf's stream, its limits and its switch over fields take more
 * time than the content. The data is copied once, from the buffer into an array of its own.
 */
final class EntryReader {
    private static final int GROUP_BITS = 7;
    private static final int GROUP_MASK = 0x7F;

    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final Entry.Builder builder = Entry.newBuilder();

    // Of the current call.
    private ByteBuffer in = NOTHING;
    private int end;

    /** The index of the next byte. It is beyond {@link #end} once something was not as expected. */
    private int at;

    /**
     * Reads an entry of which all bytes have arrived.
     *
     * @param from the index of its first byte in the buffer. The buffer's position does not change
     * @param length the number of its bytes
     * @return null if the entry is written in another form, or is broken
     */
    @Nullable Entry read(ByteBuffer buffer, int from, int length) {
        in = buffer;
        at = from;
        end = from + length;
        if (comes(EntryTags.TYPE)) {
            setType(varint());
        }
        if (comes(EntryTags.TERM)) {
            builder.setTerm(varint());
        }
        if (comes(EntryTags.INDEX)) {
            builder.setIndex(varint());
        }
        if (comes(EntryTags.DATA)) {
            setData(varint());
        }
        Entry entry = at == end ? builder.buildPartial() : null;
        builder.clear();
        in = NOTHING;
        return entry;
    }

    private boolean comes(byte tag) {
        if (at < end && in.get(at) == tag) {
            at++;
            return true;
        }
        return false;
    }

    private long varint() {
        if (at >= end) {
            return unexpected();
        }
        byte group = in.get(at++);
        if (group >= 0) {
            return group;
        }
        long value = group & GROUP_MASK;
        for (int shift = GROUP_BITS; shift < Long.SIZE && at < end; shift += GROUP_BITS) {
            group = in.get(at++);
            value |= (long) (group & GROUP_MASK) << shift;
            if (group >= 0) {
                // Versions of protobuf disagree about a tenth byte that is not 1, which nobody writes.
                return shift == Long.SIZE - 1 && group != 1 ? unexpected() : value;
            }
        }
        return unexpected();
    }

    private void setType(long number) {
        EntryType type = number == (int) number ? EntryType.forNumber((int) number) : null;
        if (type == null) {
            unexpected();
        } else {
            builder.setType(type);
        }
    }

    /** Data is the last field, so it must end where the entry ends. */
    private void setData(long length) {
        if (length != end - at) {
            unexpected();
            return;
        }
        byte[] data = new byte[(int) length];
        in.get(at, data);
        at = end;
        builder.setData(UnsafeByteOperations.unsafeWrap(data));
    }

    private long unexpected() {
        at = end + 1;
        return 0;
    }
}
