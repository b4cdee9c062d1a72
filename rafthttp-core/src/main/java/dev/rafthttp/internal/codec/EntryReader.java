package dev.rafthttp.internal.codec;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads an Entry directly from a buffer, bypassing protobuf's parser. Supports only the canonical encoding that all
 * Raft libraries write: known fields in ascending order, each at most once. The caller falls back to protobuf for other
 * encodings.
 *
 * <p>Raft entries are small and numerous, so protobuf's per-message overhead dominates their parsing time. The data is
 * copied once, from the buffer into a new array.
 */
final class EntryReader {
    private static final int GROUP_BITS = 7;
    private static final int GROUP_MASK = 0x7F;

    private static final ByteBuffer NO_INPUT = ByteBuffer.allocate(0);

    private final Entry.Builder builder = Entry.newBuilder();

    // The buffer passed to the current {@code read} call.
    private ByteBuffer in = NO_INPUT;
    private int end;

    /**
     * The index of the next byte to read. A value greater than {@link #end} indicates that unexpected input was found.
     */
    private int at;

    /**
     * Reads a fully received entry. Does not change the buffer's position.
     *
     * @param from the index of the entry's first byte
     * @param length the encoded size of the entry
     * @return null if the entry is malformed or not canonically encoded
     */
    @Nullable Entry read(ByteBuffer buffer, int from, int length) {
        in = buffer;
        at = from;
        end = from + length;
        if (consumeTag(EntryTags.TYPE)) {
            setType(varint());
        }
        if (consumeTag(EntryTags.TERM)) {
            builder.setTerm(varint());
        }
        if (consumeTag(EntryTags.INDEX)) {
            builder.setIndex(varint());
        }
        if (consumeTag(EntryTags.DATA)) {
            setData(varint());
        }
        Entry entry = at == end ? builder.buildPartial() : null;
        builder.clear();
        in = NO_INPUT;
        return entry;
    }

    private boolean consumeTag(byte tag) {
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
                // Reject a tenth varint byte other than 1. Protobuf versions parse such a byte differently, and no
                // encoder produces one.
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
