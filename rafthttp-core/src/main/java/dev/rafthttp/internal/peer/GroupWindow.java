package dev.rafthttp.internal.peer;

import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.codec.GroupFrames;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The flow control of groups, which each acknowledgement of a stream with groups carries. Positions are sums of
 * {@link GroupFrames#cost}. So after a group is paused, at most one window and one message more of it arrive.
 *
 * @param read the position up to which the receiver has read, whether or not its Raft has taken the messages
 * @param size the sender begins no message at or beyond {@code read + size}; 1 or more
 * @param slots the size of the receiver's table; 1 or more
 * @param paused the groups of which nothing may be sent for now. Immutable, and the same object for as long as it does not change
 */
public record GroupWindow(long read, int size, int slots, Set<Long> paused) {
    /** The most groups that are paused at a time. */
    static final int MAX_PAUSED = 4096;

    /** The size on the wire without the paused groups. */
    static final int HEADER_BYTES = Long.BYTES + 3 * Integer.BYTES;

    /** The most bytes on the wire. */
    public static final int MAX_BYTES = HEADER_BYTES + MAX_PAUSED * Long.BYTES;

    /** Instead of the number of paused groups: they are the same as before. */
    private static final int UNCHANGED = -1;

    /**
     * The bytes on the wire.
     *
     * @param before what the stream has last carried; null to list the paused groups in any case
     */
    @SuppressWarnings("ReferenceEquality") // a change makes a new set
    public ByteBuffer encode(@Nullable GroupWindow before) {
        boolean isUnchanged = before != null && before.paused == paused;
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + (isUnchanged ? 0 : paused.size() * Long.BYTES));
        out.putLong(read).putInt(size).putInt(slots).putInt(isUnchanged ? UNCHANGED : paused.size());
        if (!isUnchanged) {
            paused.stream().sorted().forEach(out::putLong);
        }
        return out.flip();
    }

    /**
     * How many bytes follow the header.
     *
     * @param count the last field of the header
     * @throws PeerUnreachableException if that is out of its range
     */
    static int tailBytes(int count) {
        if (count < UNCHANGED || count > MAX_PAUSED) {
            throw impossible(Integer.toUnsignedString(count) + " paused groups: expected at most " + MAX_PAUSED);
        }
        return Math.max(0, count) * Long.BYTES;
    }

    /**
     * Reads all remaining bytes as one window.
     *
     * @param before the groups that were paused before
     * @throws PeerUnreachableException if they are none
     */
    public static GroupWindow decode(ByteBuffer in, Set<Long> before) {
        if (in.remaining() < HEADER_BYTES) {
            throw impossible(in.remaining() + " bytes: expected at least " + HEADER_BYTES);
        }
        long read = in.getLong();
        int size = in.getInt();
        int slots = in.getInt();
        int count = in.getInt();
        if (size < 1 || slots < 1 || in.remaining() != tailBytes(count)) {
            throw impossible("size " + size + " and " + slots + " slots, and " + in.remaining() + " bytes for " + count
                    + " paused groups");
        }
        Set<Long> paused = count == UNCHANGED
                ? before
                : LongStream.generate(in::getLong).limit(count).boxed().collect(Collectors.toUnmodifiableSet());
        return new GroupWindow(read, size, slots, paused);
    }

    private static PeerUnreachableException impossible(String what) {
        return new PeerUnreachableException("impossible acknowledgement: a window of groups with " + what);
    }
}
