package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the atoms that all frames consist of: a byte, a u64, or a body of known length. The input may end anywhere,
 * also within an atom. A subclass says which atom comes next and what it means.
 *
 * <p>Integers and ordinary entries are read directly from the input. Any other body, and a body of which only a part
 * has arrived, is collected in an array of its own and then parsed with aliasing. Either way, its data is copied once.
 * The array grows with the bytes that arrive, to at most twice their number. It is allocated whole at once only if this
 * stream has already brought a body as large.
 */
public abstract class AbstractFrameDecoder implements FrameDecoder {
    /** The first size of a body's array: about as much as one read brings. */
    private static final int FIRST_BYTES = 64 << 10;

    private static final byte[] NONE = {};
    private static final ByteBuffer NO_INPUT = ByteBuffer.wrap(NONE);

    private static final VarHandle U64 = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /**
     * A message up to this size is not estimated before it is decoded: it always becomes less than
     * {@link MemoryBudget#FREE_BYTES}.
     */
    private static final int HARMLESS_BYTES = 256;

    private final int maxFrameBytes;
    private final long maxDecodedBytes;
    private final MemoryBudget.Charge charge;

    /** The memory that the decoded part of the current frame takes. */
    private long decodedBytes;

    /** The state of the group that the current frame belongs to; null if it belongs to none. */
    private @Nullable AppendState group;

    /** Bytes consumed in earlier calls. */
    private long offset;

    // The atom that is being collected, if the last input ended within it.
    private long partial;
    private int collected;
    private byte[] body = NONE;
    private int missingOfBody;
    private int largestBody = FIRST_BYTES;

    // The input of the current call. Empty between calls, so that the caller's buffer can be reused or collected.
    private ByteBuffer in = NO_INPUT;
    private int start;
    private int at;
    private int end;

    AbstractFrameDecoder(FrameLimits limits, MemoryBudget budget) {
        this.maxFrameBytes = limits.maxFrameBytes();
        this.maxDecodedBytes = limits.maxDecodedBytes();
        this.charge = budget.open();
    }

    @Override
    public final void decode(ByteBuffer input, FrameSink out) {
        decode(input, out, null);
    }

    /** @param groups takes the steps instead, on a stream with groups */
    final void decode(ByteBuffer input, FrameSink out, @Nullable GroupDecoder groups) {
        if (collected == 0 && isAtFrameBoundary()) {
            // The caller reads on only when Raft has the last message.
            charge.release();
        }
        in = input;
        start = input.position();
        at = start;
        end = input.limit();
        try {
            while (groups == null ? step(out) : groups.step()) {
                // Each step reads one atom.
            }
            input.position(at);
        } finally {
            offset += at - start;
            in = NO_INPUT;
            start = 0;
            at = 0;
            end = 0;
        }
    }

    /**
     * Reads the next atom and acts on it. Returns false if the input ends within it, or if the sink wants no more for
     * now.
     */
    abstract boolean step(FrameSink out);

    @Override
    public final long offset() {
        return offset + at - start;
    }

    @Override
    public final int dueBytes(int arriving) {
        return missingOfBody > 0 && arriving >= missingOfBody ? collected : 0;
    }

    /** Whether only a part of the current atom has arrived. */
    final boolean isWithinAtom() {
        return collected > 0;
    }

    private int remaining() {
        return end - at;
    }

    /** The next frame belongs to a group, or with null to none. */
    final void enterGroup(@Nullable AppendState state) {
        group = state;
    }

    final boolean isInGroup() {
        return group != null;
    }

    final AppendState stateOr(AppendState own) {
        return group == null ? own : group;
    }

    /** As {@link #nextByte}, but the byte is not consumed. */
    final int peekByte() {
        return at == end ? -1 : in.get(at) & 0xFF;
    }

    /** The next byte, 0 to 255, or -1 if the input ends here. */
    final int nextByte() {
        return at == end ? -1 : in.get(at++) & 0xFF;
    }

    /** Whether all bytes of the next u64 have arrived. Then {@link #takeLong} returns it. */
    final boolean hasLong() {
        if (collected == 0 && remaining() >= Long.BYTES) {
            partial = (long) U64.get(in, at);
            at += Long.BYTES;
            return true;
        }
        while (collected < Long.BYTES) {
            if (at == end) {
                return false;
            }
            partial = partial << Byte.SIZE | in.get(at++) & 0xFF;
            collected++;
        }
        collected = 0;
        return true;
    }

    final long takeLong() {
        long value = partial;
        partial = 0;
        return value;
    }

    /**
     * Reads the next body directly from the input, if it is an ordinary entry. Otherwise reads nothing and returns
     * null.
     */
    final @Nullable Entry entryInPlace(int length, EntryReader reader) {
        if (collected > 0 || remaining() < length) {
            return null;
        }
        Entry entry = reader.read(in, at, length);
        if (entry != null) {
            at += length;
        }
        return entry;
    }

    /**
     * Merges the next body into a builder, if all of it has arrived.
     *
     * @param isPart whether the frame has more bodies than this one
     * @return false if the input ends within the body
     * @throws CorruptFrameException if the body is not such a message
     */
    final boolean merge(int length, com.google.protobuf.Message.Builder builder, boolean isPart) {
        collect(length);
        if (collected < length) {
            return false;
        }
        byte[] whole = body;
        body = NONE;
        collected = 0;
        largestBody = Math.max(largestBody, length);
        // Protobuf makes aliases only of bytes that cannot change, so it has to be told that these do not.
        ByteString encoded = UnsafeByteOperations.unsafeWrap(whole, 0, length);
        if (isPart || length > HARMLESS_BYTES) {
            decodedBytes = DecodedSize.of(builder.getDescriptorForType(), encoded, decodedBytes, maxDecodedBytes);
            charge.cover(decodedBytes);
        }
        CodedInputStream coded = encoded.newCodedInput();
        coded.enableAliasing(true);
        try {
            builder.mergeFrom(coded, ExtensionRegistryLite.getEmptyRegistry());
            // A builder may stop at a stray end-group tag. By its contract, the caller checks for that.
            coded.checkLastTagWas(0);
        } catch (IOException e) {
            throw new CorruptFrameException(
                    offset() - length + coded.getTotalBytesRead(), String.valueOf(e.getMessage()), e);
        }
        return true;
    }

    private void collect(int length) {
        int available = Math.min(remaining(), length - collected);
        int needed = collected + available;
        if (needed > body.length) {
            int capacity = (int) Math.min(length, Math.max(largestBody, 2L * needed));
            charge.cover(decodedBytes + capacity);
            body = Arrays.copyOf(body, capacity);
        }
        in.get(at, body, collected, available);
        at += available;
        collected = needed;
        missingOfBody = length - needed;
    }

    /**
     * Counts the memory that a part of the frame is about to take.
     *
     * @throws FrameTooLargeException if the frame would then be above its limit
     * @throws dev.rafthttp.internal.error.MemoryLimitException if everything that is being received would then be above its limit
     */
    final void becomes(long bytes) {
        decodedBytes += bytes;
        if (decodedBytes > MemoryBudget.FREE_BYTES) {
            if (decodedBytes > maxDecodedBytes) {
                throw new FrameTooLargeException("decoded, the frame that has reached offset " + offset()
                        + " would take more than the limit of " + maxDecodedBytes + " bytes");
            }
            charge.cover(decodedBytes);
        }
    }

    /** Gives a message to the sink. The message's memory is charged until the sink has taken it. */
    final boolean give(Message whole, int encodedBytes, FrameSink out) {
        decodedBytes = 0;
        if (out.message(whole, encodedBytes)) {
            charge.release();
            return true;
        }
        return false;
    }

    /** Tells the sink that the frame was a link heartbeat. Its memory is free again. */
    final void giveLinkHeartbeat(FrameSink out) {
        decodedBytes = 0;
        charge.release();
        out.linkHeartbeat();
    }

    @Override
    public final void close() {
        charge.close();
    }

    /**
     * Checks a length from the stream.
     *
     * @param before bytes of the same frame that already count towards the limit
     * @throws FrameTooLargeException if {@code length} and {@code before} are above the limit together
     */
    final int checkedLength(String what, long length, long before) {
        if (length < 0 || length > maxFrameBytes - before) {
            throw new FrameTooLargeException(what + " of " + Long.toUnsignedString(length) + " bytes at offset "
                    + (offset() - Long.BYTES)
                    + (before == 0 ? "" : ", after " + before + " bytes of the same frame,")
                    + " is above the limit of " + maxFrameBytes + " bytes");
        }
        return (int) length;
    }

    /**
     * Checks a number of elements from the stream.
     *
     * @param least the fewest bytes that an element takes in the frame
     * @param decoded the fewest bytes that an element takes on the heap
     * @throws FrameTooLargeException if that many elements must be above a limit
     */
    final long checkedCount(String what, long count, int least, int decoded) {
        if (count < 0 || count > maxFrameBytes / least) {
            throw tooMany(what, count, maxFrameBytes + " bytes");
        }
        if (count > maxDecodedBytes / decoded) {
            throw tooMany(what, count, maxDecodedBytes + " bytes for a decoded frame");
        }
        return count;
    }

    private FrameTooLargeException tooMany(String what, long count, String limit) {
        return new FrameTooLargeException(Long.toUnsignedString(count) + " " + what + " at offset "
                + (offset() - Long.BYTES) + " are above the limit of " + limit);
    }
}
