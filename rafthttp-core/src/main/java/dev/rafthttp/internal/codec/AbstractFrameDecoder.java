package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.io.Buffers;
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
 * Base class for incremental frame decoders. Frames consist of atoms: a byte, a u64, or a body of known length. The
 * input may be split anywhere, even within an atom. Subclasses define the sequence of atoms.
 *
 * <p>Integers and canonically encoded entries are read directly from the input. All other bodies, including partially
 * received entries, are buffered in a dedicated array and then parsed with aliasing. Either way, the data is copied
 * once. The array grows to at most twice the number of bytes received. It is allocated at full size up front only if
 * the stream has already carried a body that large.
 */
public abstract class AbstractFrameDecoder implements FrameDecoder {
    /** Initial capacity of the body buffer, roughly one socket read. */
    private static final int INITIAL_BODY_BYTES = 64 << 10;

    private static final byte[] NONE = {};
    private static final ByteBuffer NO_INPUT = ByteBuffer.wrap(NONE);

    private static final VarHandle U64 = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /**
     * Heap usage is not estimated for messages up to this length, because they are small enough to be decoded without
     * reserving memory.
     */
    private static final int UNSCANNED_BYTES = 128;

    /** Bodies above this size take too long to parse on a selector thread. */
    private static final int LONG_BODY_BYTES = 128 << 10;

    private final int maxFrameBytes;
    private final long maxDecodedBytes;

    /** Heap used by the decoded part of the current frame. */
    private long decodedBytes;

    /** The append state of the group that the current frame belongs to, or null for an ungrouped frame. */
    private @Nullable AppendState group;

    /** The number of bytes consumed by earlier calls to {@code decode}. */
    private long offset;

    // The partially read atom, carried over between calls.
    private long partial;
    private int collected;
    private byte[] body = NONE;

    private int largestBody = INITIAL_BODY_BYTES;

    // The input of the current decode() call. Reset to an empty buffer between calls, so that the caller's buffer can
    // be reused or garbage collected.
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

    /**
     * Decodes the input and passes the decoded messages to the sink.
     *
     * @param groups the group decoder that drives the decoding steps, or null if the stream carries no groups
     */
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

    /** Reads and handles the next atom. Returns false if more input is needed or the sink has paused decoding. */
    abstract boolean step(FrameSink out);

    @Override
    public final long offset() {
        return offset + at - start;
    }

    /** Returns whether the current atom is partially read. */
    final boolean isWithinAtom() {
        return collected > 0;
    }

    private int remaining() {
        return end - at;
    }

    /** Sets the group of the next frame; null for an ungrouped frame. */
    final void enterGroup(@Nullable AppendState state) {
        group = state;
    }

    final boolean isInGroup() {
        return group != null;
    }

    final AppendState stateOr(AppendState own) {
        return group == null ? own : group;
    }

    /** Returns the next unsigned byte without consuming it, or -1 at the end of the input. See {@link #nextByte}. */
    final int peekByte() {
        return at == end ? -1 : in.get(at) & 0xFF;
    }

    /** Returns the next unsigned byte, or -1 at the end of the input. */
    final int nextByte() {
        return at == end ? -1 : in.get(at++) & 0xFF;
    }

    /** Reads the next u64 and returns whether it is complete. If so, {@link #takeLong} returns its value. */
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
     * Reads an entry directly from the input. Returns null and consumes nothing if the entry is incomplete or not
     * canonically encoded.
     */
    final @Nullable Entry entryInPlace(int length, EntryReader reader, FrameSink out) {
        if (collected > 0 || remaining() < length) {
            return null;
        }
        long total = decodedBytes + MessageSize.ENTRY_BYTES + MessageSize.DATA_BYTES + length;
        Entry entry = reserve(total, 0, out) ? reader.read(in, at, length) : null;
        if (entry != null) {
            decodedBytes = total;
            at += length;
        }
        return entry;
    }

    /**
     * Merges the next body into a builder once the body is complete.
     *
     * @param isPart whether the frame contains other bodies
     * @return false if more input is needed, or if the sink cannot reserve the memory or does not allow slow work on
     *     this thread
     * @throws CorruptFrameException if the body cannot be parsed
     */
    final boolean merge(int length, com.google.protobuf.Message.Builder builder, boolean isPart, FrameSink out) {
        if (!collect(length, out) || (length > LONG_BODY_BYTES && !out.allowLongStep())) {
            return false;
        }
        // Wrap the array in a ByteString, because protobuf only aliases input that it knows to be immutable.
        ByteString encoded = UnsafeByteOperations.unsafeWrap(body, 0, length);
        if (isPart || length > UNSCANNED_BYTES) {
            long total = MessageSize.heapBytesToParse(
                    builder.getDescriptorForType(), encoded, decodedBytes, maxDecodedBytes);
            if (!reserve(total, 0, out)) {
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
            // The parser stops silently at a stray end-group tag, so check for one explicitly.
            coded.checkLastTagWas(0);
        } catch (IOException e) {
            throw new CorruptFrameException(
                    offset() - length + coded.getTotalBytesRead(), "invalid protobuf: " + e.getMessage(), e);
        }
        return true;
    }

    /** Buffers the available bytes of the body, and returns whether the body is complete. */
    private boolean collect(int length, FrameSink out) {
        int available = Math.min(remaining(), length - collected);
        int needed = collected + available;
        if (needed > body.length) {
            int capacity = Buffers.grownCapacity(needed, largestBody, length);
            if (!reserve(decodedBytes + capacity, body.length, out)) {
                return false;
            }
            body = Arrays.copyOf(body, capacity);
            // Release the old array.
            if (!reserve(decodedBytes + capacity, 0, out)) {
                return false;
            }
        }
        in.get(at, body, collected, available);
        at += available;
        collected = needed;
        return collected == length;
    }

    private boolean reserve(long totalBytes, int copiedBytes, FrameSink out) {
        if (totalBytes <= DecoderMemory.FREE_BYTES) {
            return true;
        }
        if (totalBytes > maxDecodedBytes) {
            throw new FrameTooLargeException(
                    "decoded frame at offset " + offset() + " would exceed the limit of " + maxDecodedBytes + " bytes");
        }
        return out.reserve(totalBytes, copiedBytes);
    }

    /** Passes a complete message to the sink, and returns whether to continue. */
    final boolean emit(Message message, int encodedBytes, FrameSink out) {
        decodedBytes = 0;
        return out.message(message, encodedBytes);
    }

    final void emitLinkHeartbeat(FrameSink out) {
        decodedBytes = 0;
        out.linkHeartbeat();
    }

    /**
     * Validates a length that was read from the stream.
     *
     * @param before bytes of the same frame that already count toward the limit
     * @throws FrameTooLargeException if {@code length + before} exceeds the limit
     */
    final int checkedLength(String what, long length, long before) {
        if (length < 0 || length > maxFrameBytes - before) {
            throw new FrameTooLargeException(what + " of " + Long.toUnsignedString(length) + " bytes at offset "
                    + (offset() - Long.BYTES)
                    + (before == 0 ? "" : " (plus " + before + " bytes earlier in the frame)")
                    + " exceeds the limit of " + maxFrameBytes + " bytes");
        }
        return (int) length;
    }

    /**
     * Validates an element count that was read from the stream.
     *
     * @param minEncodedBytes the minimum encoded size of an element
     * @param minHeapBytes the minimum heap size of an element
     * @throws FrameTooLargeException if that many elements cannot fit within the limits
     */
    final long checkedCount(String what, long count, int minEncodedBytes, int minHeapBytes) {
        if (count < 0 || count > maxFrameBytes / minEncodedBytes) {
            throw tooMany(what, count, maxFrameBytes + " bytes");
        }
        if (count > maxDecodedBytes / minHeapBytes) {
            throw tooMany(what, count, maxDecodedBytes + " bytes for a decoded frame");
        }
        return count;
    }

    private FrameTooLargeException tooMany(String what, long count, String limit) {
        return new FrameTooLargeException(Long.toUnsignedString(count) + " " + what + " at offset "
                + (offset() - Long.BYTES) + " exceed the limit of " + limit);
    }
}
