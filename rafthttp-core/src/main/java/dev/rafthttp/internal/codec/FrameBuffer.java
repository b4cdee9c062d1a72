package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects encoded frames, as a batch, until they are written. Small data is copied into arrays, which are used again
 * for every batch. Large entry data is taken by reference, so that it is not copied on its way to the socket.
 *
 * <p>Belongs to the thread that writes the stream. The thread encodes frames until the buffer {@link #isFull}, then
 * takes pieces with {@link #next} and writes them until there are none left, and then calls {@link #clear}.
 */
public final class FrameBuffer {
    /** The size of an array. Jetty's pool keeps no larger buffers, so one write should not carry more. */
    static final int ARRAY_BYTES = 64 << 10;

    /**
     * The batch counts as full when this much of the array is free, so that its last frame rarely needs a second array
     * and write.
     */
    private static final int SPARE_BYTES = 4 << 10;

    /**
     * Data of this size or more is taken by reference. A reference costs two more writes: one for the data, and one for
     * the bytes before it. On a loopback socket, copying an entry of 16 KiB takes a fifth less CPU than a reference.
     * For 32 KiB both take the same.
     */
    static final int REFERENCE_BYTES = 32 << 10;

    /**
     * The largest piece. Before each write, the JDK copies a heap buffer to a direct buffer of the same size. If the
     * socket does not take everything, the JDK copies the rest again. Small pieces keep both copies cheap.
     */
    static final int PIECE_BYTES = 128 << 10;

    /** Arrays that are always kept for the next batch. */
    private static final int KEPT_ARRAYS = 2;

    /**
     * The most arrays that are kept after a batch that needed them. After a batch of many middle-sized entries, the
     * next batch is likely to need as many. They are released after the next small batch, which at the latest is a link
     * heartbeat.
     */
    static final int MOST_KEPT_ARRAYS = 16;

    /**
     * The most views of one array that are kept. A batch of large data needs one view for the bytes before each data.
     */
    private static final int MOST_KEPT_VIEWS = 64;

    /**
     * The most bytes that an Entry takes without its data: 3 × (1 + 10) for the numbers, 1 + 5 for the data's key and
     * length.
     */
    private static final int ENTRY_HEADER_BYTES = 64;

    /** The size of protobuf's own buffer. A heartbeat or a vote fits into it. */
    private static final int MESSAGE_BYTES = 256;

    private static final int MAX_VARINT_BYTES = 10;
    private static final int GROUP_BITS = 7;
    private static final int GROUP_MASK = 0x7F;
    private static final int MORE_GROUPS = 0x80;

    private static final VarHandle U64 = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final List<Page> pages = new ArrayList<>();
    private int pagesUsed;

    // The page that is being filled, its array, the end of what was put, and the start of what is not in a segment yet.
    private Page page;
    private byte[] array;
    private int position;
    private int segmentStart;

    private final ArrayDeque<ByteBuffer> segments = new ArrayDeque<>();

    /** Bytes put before the segment that begins at {@link #segmentStart}. */
    private long sealedBytes;

    // A segment above the size of a piece, while its pieces are taken.
    private @Nullable ByteBuffer large;
    private int largeAt;
    private int largeEnd;

    /**
     * Writes whole messages into the arrays. There is one for all arrays, because a stream over an array cannot be
     * rewound.
     */
    private final CodedOutputStream messages = CodedOutputStream.newInstance(new Copies(), MESSAGE_BYTES);

    private final ByteOutput dataOutput = new Data();

    public FrameBuffer() {
        page = new Page();
        array = page.bytes;
        pages.add(page);
        pagesUsed = 1;
    }

    /** Bytes put since the last {@link #clear}. */
    public long size() {
        return sealedBytes + position - segmentStart;
    }

    /** Whether the batch has reached the size at which it should be written. */
    public boolean isFull() {
        return position > ARRAY_BYTES - SPARE_BYTES || size() >= ARRAY_BYTES - SPARE_BYTES;
    }

    void putByte(int value) {
        ensureCapacity(1);
        array[position++] = (byte) value;
    }

    /** Puts an unsigned varint, as protobuf writes it. */
    void putVarint(long value) {
        ensureCapacity(MAX_VARINT_BYTES);
        position = putVarint(array, position, value);
    }

    /** Puts a u64, big-endian. */
    void putLong(long value) {
        ensureCapacity(Long.BYTES);
        U64.set(array, position, value);
        position += Long.BYTES;
    }

    /** @param size {@link Message#getSerializedSize} */
    void putMessage(Message message, int size) {
        if (size > ARRAY_BYTES) {
            // The first message of a stream, or a forwarded proposal. These are too rare to avoid the copy.
            reference(ByteBuffer.wrap(message.toByteArray()));
            return;
        }
        ensureCapacity(size);
        try {
            message.writeTo(messages);
            messages.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
    }

    /**
     * Puts an entry in the same form as the generated code writes, but takes large data by reference.
     *
     * @param size {@link Entry#getSerializedSize}
     */
    void putEntry(Entry entry, int size) {
        ensureCapacity(size < REFERENCE_BYTES ? size : ENTRY_HEADER_BYTES);
        // In local variables, which the compiler keeps in registers.
        byte[] to = array;
        int at = position;
        if (entry.hasType()) {
            at = putField(to, at, EntryTags.TYPE, entry.getType().getNumber());
        }
        if (entry.hasTerm()) {
            at = putField(to, at, EntryTags.TERM, entry.getTerm());
        }
        if (entry.hasIndex()) {
            at = putField(to, at, EntryTags.INDEX, entry.getIndex());
        }
        ByteString data = entry.getData();
        if (entry.hasData()) {
            at = putField(to, at, EntryTags.DATA, data.size());
        }
        position = at;
        putBytes(data);
        if (mayHaveUnknownFields(entry)) {
            putBytes(entry.getUnknownFields().toByteString());
        }
    }

    /**
     * Nearly all entries share one empty set of unknown fields. Comparing references is enough, and to ask the set
     * whether it is empty would take longer than writing the entry's other fields.
     */
    @SuppressWarnings("ReferenceEquality")
    private static boolean mayHaveUnknownFields(Entry entry) {
        return entry.getUnknownFields() != UnknownFieldSet.getDefaultInstance();
    }

    /** Puts a tag and a varint, and returns the index behind them. */
    private static int putField(byte[] to, int from, byte tag, long value) {
        to[from] = tag;
        return putVarint(to, from + 1, value);
    }

    private static int putVarint(byte[] to, int from, long value) {
        int at = from;
        long left = value;
        while ((left & ~GROUP_MASK) != 0) {
            to[at++] = (byte) (left | MORE_GROUPS);
            left >>>= GROUP_BITS;
        }
        to[at++] = (byte) left;
        return at;
    }

    private void putBytes(ByteString bytes) {
        int size = bytes.size();
        if (size < REFERENCE_BYTES) {
            ensureCapacity(size);
            bytes.copyTo(array, position);
            position += size;
            return;
        }
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, dataOutput);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
    }

    /**
     * Takes the next piece to write, in order; null when all have been taken. The piece is valid until the next call.
     * After the first call, nothing may be put until {@link #clear}.
     */
    public @Nullable ByteBuffer next() {
        if (large == null) {
            ByteBuffer segment = segments.poll();
            if (segment == null) {
                return lastPiece();
            }
            if (segment.remaining() <= PIECE_BYTES) {
                return segment;
            }
            large = segment;
            largeAt = segment.position();
            largeEnd = segment.limit();
        }
        return nextOf(large);
    }

    /**
     * The segment's own buffer, with new bounds. The piece before has been written, so its buffer can be used again.
     */
    private ByteBuffer nextOf(ByteBuffer segment) {
        int from = largeAt;
        largeAt = Math.min(from + PIECE_BYTES, largeEnd);
        if (largeAt == largeEnd) {
            large = null;
        }
        return segment.limit(largeAt).position(from);
    }

    /** The bytes in the array that is being filled. Most batches have no other piece. Null if they have been taken. */
    private @Nullable ByteBuffer lastPiece() {
        sealSegment();
        return segments.poll();
    }

    /** Empties the buffer, so that its arrays can be used again. To be called only when no piece is being written. */
    public void clear() {
        segments.clear();
        large = null;
        sealedBytes = 0;
        int kept = Math.max(KEPT_ARRAYS, Math.min(pagesUsed, MOST_KEPT_ARRAYS));
        while (pages.size() > kept) {
            pages.remove(pages.size() - 1);
        }
        pagesUsed = 0;
        nextPage();
    }

    /** Makes sure that the next {@code bytes}, {@link #ARRAY_BYTES} at the most, fit into the array. */
    private void ensureCapacity(int bytes) {
        if (array.length - position < bytes) {
            sealSegment();
            nextPage();
        }
    }

    private void nextPage() {
        if (pagesUsed == pages.size()) {
            pages.add(new Page());
        }
        page = pages.get(pagesUsed++);
        page.viewsUsed = 0;
        array = page.bytes;
        position = 0;
        segmentStart = 0;
    }

    private void reference(ByteBuffer data) {
        sealSegment();
        sealedBytes += data.remaining();
        segments.add(data);
    }

    private void sealSegment() {
        if (position > segmentStart) {
            segments.add(page.view(segmentStart, position));
            sealedBytes += position - segmentStart;
            segmentStart = position;
        }
    }

    private void copy(byte[] from, int start, int length) {
        ensureCapacity(length);
        System.arraycopy(from, start, array, position, length);
        position += length;
    }

    /** An array, and views of it. Both are used again for every batch. */
    private static final class Page {
        final byte[] bytes = new byte[ARRAY_BYTES];
        private final List<ByteBuffer> views = new ArrayList<>(1);
        private int viewsUsed;

        ByteBuffer view(int from, int to) {
            if (viewsUsed < views.size()) {
                return views.get(viewsUsed++).limit(to).position(from);
            }
            ByteBuffer view = ByteBuffer.wrap(bytes, from, to - from);
            if (viewsUsed < MOST_KEPT_VIEWS) {
                views.add(view);
                viewsUsed++;
            }
            return view;
        }
    }

    /** Copies what protobuf writes of a whole message. The caller has ensured the capacity for it. */
    private final class Copies extends OutputStream {
        @Override
        public void write(int value) {
            putByte(value);
        }

        @Override
        public void write(byte[] bytes, int start, int length) {
            copy(bytes, start, length);
        }
    }

    /**
     * Takes large data by reference. Data that was concatenated may consist of many small parts. Those are copied,
     * because a write for each would cost more.
     */
    private final class Data extends ByteOutput {
        @Override
        public void write(byte value) {
            putByte(value);
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            writeLazy(Arrays.copyOfRange(value, offset, offset + length), 0, length);
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            if (length < REFERENCE_BYTES) {
                copy(value, offset, length);
            } else {
                reference(ByteBuffer.wrap(value, offset, length));
            }
        }

        @Override
        public void write(ByteBuffer value) {
            byte[] bytes = new byte[value.remaining()];
            value.get(bytes);
            writeLazy(bytes, 0, bytes.length);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            int length = value.remaining();
            if (length < REFERENCE_BYTES) {
                ensureCapacity(length);
                value.get(array, position, length);
                position += length;
            } else {
                reference(value.duplicate());
            }
        }
    }
}
