package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.DecoderMemory;
import dev.rafthttp.internal.memory.MessageSize;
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

    /** Up to this length, a message cannot grow beyond the free memory of a stream, so it is not scanned. */
    private static final int HARMLESS_BYTES = 128;

    /** Parsing a longer body takes too long for an event loop. */
    private static final int LONG_BODY_BYTES = 128 << 10;

    private final int maxFrameBytes;
    private final long maxDecodedBytes;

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

    private int largestBody = FIRST_BYTES;

    // The input of the current call. Empty between calls, so that the caller's buffer can be reused or collected.
    private ByteBuffer in = NO_INPUT;
    private int start;
    private int at;
    private int end;

    AbstractFrameDecoder(FrameLimits limits) {
        this.maxFrameBytes = limits.maxFrameBytes();
        this.maxDecodedBytes = limits.maxDecodedBytes();
    }

    @Override
    public final void decode(ByteBuffer input, FrameSink out) {
        decode(input, out, null);
    }

    /** @param groups takes the steps instead, on a stream with groups */
    final void decode(ByteBuffer input, FrameSink out, @Nullable GroupDecoder groups) {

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
    final @Nullable Entry entryInPlace(int length, EntryReader reader, FrameSink out) {
        if (collected > 0 || remaining() < length) {
            return null;
        }
        long total = decodedBytes + MessageSize.ENTRY_BYTES + MessageSize.DATA_BYTES + length;
        Entry entry = reserve(total, out) ? reader.read(in, at, length) : null;
        if (entry != null) {
            decodedBytes = total;
            at += length;
        }
        return entry;
    }

    /**
     * Merges the next body into a builder, if all of it has arrived.
     *
     * @param isPart whether the frame has more bodies than this one
     * @return false if the input ends within the body, or the sink denies the memory or the time to parse it
     * @throws CorruptFrameException if the body is not such a message
     */
    final boolean merge(int length, com.google.protobuf.Message.Builder builder, boolean isPart, FrameSink out) {
        if (!collect(length, out) || (length > LONG_BODY_BYTES && !out.allowLongStep())) {
            return false;
        }
        // Protobuf aliases only bytes that it knows to be immutable.
        ByteString encoded = UnsafeByteOperations.unsafeWrap(body, 0, length);
        if (isPart || length > HARMLESS_BYTES) {
            long total = MessageSize.heapBytesToParse(
                    builder.getDescriptorForType(), encoded, decodedBytes, maxDecodedBytes);
            if (!reserve(total, out)) {
                return false;
            }
            decodedBytes = total;
        }
        body = NONE;
        collected = 0;
        largestBody = Math.max(largestBody, length);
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

    /** Returns whether the body is complete. */
    private boolean collect(int length, FrameSink out) {
        int available = Math.min(remaining(), length - collected);
        int needed = collected + available;
        if (needed > body.length) {
            int capacity = (int) Math.min(length, Math.max(largestBody, 2L * needed));
            if (!reserve(decodedBytes + capacity, out)) {
                return false;
            }
            body = Arrays.copyOf(body, capacity);
        }
        in.get(at, body, collected, available);
        at += available;
        collected = needed;
        return collected == length;
    }

    private boolean reserve(long totalBytes, FrameSink out) {
        if (totalBytes <= DecoderMemory.FREE_BYTES) {
            return true;
        }
        if (totalBytes > maxDecodedBytes) {
            throw new FrameTooLargeException(
                    "decoded frame at offset " + offset() + " would exceed the limit of " + maxDecodedBytes + " bytes");
        }
        return out.reserve(totalBytes);
    }

    /** Passes a complete message to the sink, and returns whether to continue. */
    final boolean give(Message whole, int encodedBytes, FrameSink out) {
        decodedBytes = 0;
        return out.message(whole, encodedBytes);
    }

    final void giveLinkHeartbeat(FrameSink out) {
        decodedBytes = 0;
        out.linkHeartbeat();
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
