package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.internal.memory.ArrayPool;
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
 * Collects encoded frames until they are written. Small data is copied into pooled arrays, and large data is
 * referenced. Of a large message, only the entries that fit in one array are encoded at a time, so that the message is
 * never in memory twice. Not thread-safe.
 *
 * <p>The writer encodes frames, writes the pieces from {@link #next} until there are none, and calls {@link #clear}.
 */
public final class FrameBuffer {
    /** Size of a pooled array. Matches the largest buffer in Jetty's pool. */
    static final int ARRAY_BYTES = 64 << 10;

    /**
     * Target size of a write. It is slightly smaller than a pooled array, so that the last frame usually fits in the
     * same array and one system call is enough.
     */
    public static final int WRITE_BYTES = ARRAY_BYTES - (4 << 10);

    /**
     * Data of at least this size is referenced instead of copied. A reference costs two extra writes: one for the data
     * and one for the preceding bytes. On loopback, copying uses 20% less CPU at 16 KiB and breaks even at 32 KiB.
     */
    static final int REFERENCE_BYTES = 32 << 10;

    /**
     * Maximum size of one write. The JDK copies a heap buffer to a direct buffer before each write, and copies the
     * remainder again after a partial write. Small pieces keep both copies cheap.
     */
    static final int PIECE_BYTES = 128 << 10;

    /** The pool holds enough pages for twenty concurrent writes of large messages. */
    private static final ArrayPool<Page> POOL = new ArrayPool<>(40, Page::new);

    private static final byte[] NO_ARRAY = {};

    /**
     * The maximum number of cached views per array. Each referenced buffer requires one view, which covers
     * the bytes that precede that buffer.
     */
    private static final int MAX_CACHED_VIEWS = 64;

    /**
     * Upper bound on the size of an Entry without its data: 3 × (1 + 10) for the integers, 1 + 5 for the data's tag and
     * length.
     */
    private static final int ENTRY_HEADER_BYTES = 64;

    /** Size of protobuf's internal buffer. Large enough for a heartbeat or a vote. */
    private static final int MESSAGE_BYTES = 256;

    private static final int ENTRIES_TAG = Message.ENTRIES_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int MAX_VARINT_BYTES = 10;
    private static final int GROUP_BITS = 7;
    private static final int GROUP_MASK = 0x7F;
    private static final int MORE_GROUPS = 0x80;

    private static final VarHandle U64 = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final List<Page> pages = new ArrayList<>();

    /** The current page's array, its write position, and the start of its unsealed content. */
    private byte[] array = NO_ARRAY;

    private int position;
    private int segmentStart;
    private int reservedBytes;

    /** Each element is a {@link ByteBuffer} or a {@link Deferred}. */
    private final ArrayDeque<Object> segments = new ArrayDeque<>();

    /** Total size of the sealed segments. */
    private long sealedBytes;

    /** Holds the deferred entries that are being written. Created when it is first needed. */
    private @Nullable FrameBuffer window;

    // The segment that is currently being split into pieces.
    private @Nullable ByteBuffer large;
    private int largeAt;
    private int largeEnd;

    /**
     * Serializes messages into the pages. Wraps an OutputStream, because an array-backed CodedOutputStream cannot be
     * reused.
     */
    private final CodedOutputStream messages = CodedOutputStream.newInstance(new PageOutputStream(), MESSAGE_BYTES);

    private final ByteOutput dataOutput = new DataOutput();

    /** What precedes each entry of a message. */
    enum EntryPrefix {
        /** The length as a u64. */
        LENGTH,
        /** The tag and the length of a protobuf field. */
        FIELD
    }

    /** Entries that are not encoded yet. Each is removed when it is encoded, so that it can be garbage collected. */
    private record Deferred(ArrayDeque<Entry> entries, EntryPrefix prefix) {}

    /**
     * Returns the number of bytes that may be in memory twice while a message is being written. An entry is encoded as
     * a whole, and only unknown fields can make its copied part larger than an array.
     */
    public static long copiedBesideOriginal(Message message) {
        if (message.getSerializedSize() <= ARRAY_BYTES) {
            return 0;
        }
        long most = 0;
        for (Entry entry : message.getEntriesList()) {
            if (mayHaveUnknownFields(entry)) {
                long referenced = referencedBytes(entry.getData()) + referencedBytes(entry.getUnknownFields());
                most = Math.max(most, encodedBytes(entry, EntryPrefix.FIELD) - referenced);
            }
        }
        return most > ARRAY_BYTES ? most : 0;
    }

    private static long referencedBytes(ByteString value) {
        // Protobuf fills its own buffer first, and only the rest of a value can be referenced.
        return value.size() < REFERENCE_BYTES + MESSAGE_BYTES ? 0 : value.size();
    }

    private static long referencedBytes(UnknownFieldSet fields) {
        long bytes = 0;
        for (UnknownFieldSet.Field field : fields.asMap().values()) {
            for (ByteString value : field.getLengthDelimitedList()) {
                bytes += referencedBytes(value);
            }
            for (UnknownFieldSet group : field.getGroupList()) {
                bytes += referencedBytes(group);
            }
        }
        return bytes;
    }

    /** Returns the number of bytes added since the last {@link #clear}. */
    public long size() {
        return sealedBytes + position - segmentStart;
    }

    void putByte(int value) {
        ensureCapacity(1);
        array[position++] = (byte) value;
    }

    /** Appends an unsigned protobuf varint. */
    public void putVarint(long value) {
        ensureCapacity(MAX_VARINT_BYTES);
        position = putVarint(array, position, value);
    }

    /** Appends a big-endian u64. */
    public void putLong(long value) {
        ensureCapacity(Long.BYTES);
        U64.set(array, position, value);
        position += Long.BYTES;
    }

    /** Appends a message whose serialized size is known. */
    public void putMessage(MessageLite message, int size) {
        if (size > ARRAY_BYTES && message instanceof Message large && large.getEntriesCount() > 1) {
            putInParts(large);
            return;
        }
        // A message that fits in an array is copied whole, so that it needs only one write.
        reservedBytes = size <= ARRAY_BYTES ? size : 0;
        ensureCapacity(reservedBytes);
        serialize(message);
        reservedBytes = 0;
    }

    /** Produces the same bytes as the generated code, which writes the fields in the order of their numbers. */
    private void putInParts(Message message) {
        Message.Builder rest = message.toBuilder().clearEntries();
        Message head = rest.clone()
                .clearCommit()
                .clearSnapshot()
                .clearReject()
                .clearRejectHint()
                .clearContext()
                .clearVote()
                .clearResponses()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .build();
        serialize(head);
        putEntries(message, EntryPrefix.FIELD);
        serialize(rest.clearType()
                .clearTo()
                .clearFrom()
                .clearTerm()
                .clearLogTerm()
                .clearIndex()
                .build());
    }

    /** Appends a message's entries. If it is large, those that do not fit in the current array are encoded later. */
    void putEntries(Message message, EntryPrefix prefix) {
        int count = message.getEntriesCount();
        boolean mayDefer = count > 1 && message.getSerializedSize() > ARRAY_BYTES;
        for (int i = 0; i < count; i++) {
            Entry entry = message.getEntries(i);
            if (mayDefer && !fits(entry)) {
                defer(message.getEntriesList().subList(i, count), prefix);
                return;
            }
            putEntry(entry, prefix);
        }
    }

    /** Returns whether the current array has room for an entry, and for the fields that follow the last one. */
    private boolean fits(Entry entry) {
        int data = entry.getData().size();
        int copied = entry.getSerializedSize() - (data < REFERENCE_BYTES ? 0 : data);
        return copied <= array.length - position - MESSAGE_BYTES;
    }

    private void defer(List<Entry> entries, EntryPrefix prefix) {
        sealSegment();
        for (Entry entry : entries) {
            sealedBytes += encodedBytes(entry, prefix);
        }
        segments.add(new Deferred(new ArrayDeque<>(entries), prefix));
    }

    private static int encodedBytes(Entry entry, EntryPrefix prefix) {
        return prefix == EntryPrefix.LENGTH
                ? Long.BYTES + entry.getSerializedSize()
                : CodedOutputStream.computeMessageSize(Message.ENTRIES_FIELD_NUMBER, entry);
    }

    private void putEntry(Entry entry, EntryPrefix prefix) {
        int size = entry.getSerializedSize();
        if (prefix == EntryPrefix.LENGTH) {
            putLong(size);
        } else {
            putByte(ENTRIES_TAG);
            putVarint(size);
        }
        putEntry(entry, size);
    }

    private void serialize(MessageLite message) {
        try {
            message.writeTo(messages);
            messages.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot encode message", e);
        }
    }

    /**
     * Appends an entry with the same encoding as the generated code, but references large data instead of copying it.
     *
     * @param size {@link Entry#getSerializedSize}
     */
    void putEntry(Entry entry, int size) {
        ensureCapacity(size < REFERENCE_BYTES ? size : ENTRY_HEADER_BYTES);
        // Copy the fields to local variables, so that the JIT can keep them in registers.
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
            serialize(entry.getUnknownFields());
        }
    }

    /**
     * Returns whether the entry may have unknown fields. Compares the field set by identity, because nearly all entries
     * share the same empty set. Calling {@code isEmpty} on that set would cost more than encoding the other fields.
     */
    @SuppressWarnings("ReferenceEquality")
    private static boolean mayHaveUnknownFields(Entry entry) {
        return entry.getUnknownFields() != UnknownFieldSet.getDefaultInstance();
    }

    /** Writes a tag and a varint, and returns the next index. */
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
            throw new UncheckedIOException("cannot encode message", e);
        }
    }

    /**
     * Returns the next piece to write, or null if there are no more. The piece is valid until the next call. After the
     * first call, nothing may be appended until {@link #clear}.
     */
    public @Nullable ByteBuffer next() {
        if (large == null) {
            if (segments.peek() instanceof Deferred deferred) {
                ByteBuffer piece = nextOf(deferred);
                if (piece != null) {
                    return piece;
                }
                segments.remove();
                return next();
            }
            ByteBuffer segment = (ByteBuffer) segments.poll();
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

    /** Returns the next piece of the entries, or null after the last. Encodes more when the window has been written. */
    private @Nullable ByteBuffer nextOf(Deferred deferred) {
        if (window == null) {
            window = new FrameBuffer();
        }
        ByteBuffer piece = window.next();
        if (piece != null) {
            return piece;
        }
        window.clear();
        ArrayDeque<Entry> entries = deferred.entries;
        while (!entries.isEmpty() && (window.size() == 0 || window.fits(entries.element()))) {
            window.putEntry(entries.remove(), deferred.prefix);
        }
        return window.next();
    }

    /**
     * Sets the segment's position and limit to the next piece, and returns the segment. The buffer can be reused
     * because the previous piece has already been written.
     */
    private ByteBuffer nextOf(ByteBuffer segment) {
        int from = largeAt;
        largeAt = Math.min(from + PIECE_BYTES, largeEnd);
        if (largeAt == largeEnd) {
            large = null;
        }
        return segment.limit(largeAt).position(from);
    }

    /**
     * Returns the unsealed bytes of the current page, or null if there are none. Most writes consist of only this
     * piece.
     */
    private @Nullable ByteBuffer lastPiece() {
        sealSegment();
        return (ByteBuffer) segments.poll();
    }

    /** Empties the buffer without recycling its arrays, because a failed write may still be reading them. */
    public void discard() {
        pages.clear();
        if (window != null) {
            // Pooled pages still refer to the window, so dropping it would not free the data that it references.
            window.discard();
        }
        clear();
    }

    /** Empties the buffer and recycles its arrays. Must not be called while any piece is still in use. */
    public void clear() {
        if (window != null) {
            window.clear();
        }
        segments.clear();
        large = null;
        sealedBytes = 0;
        for (int i = 0; i < pages.size(); i++) {
            POOL.release(pages.get(i));
        }
        pages.clear();
        array = NO_ARRAY;
        position = 0;
        segmentStart = 0;
    }

    /** Ensures that the current array has room for {@code bytes}, which must not exceed {@link #ARRAY_BYTES}. */
    private void ensureCapacity(int bytes) {
        if (array.length - position < bytes) {
            sealSegment();
            nextPage();
        }
    }

    private void nextPage() {
        Page page = POOL.acquire();
        pages.add(page);
        page.assignTo(this);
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
            segments.add(pages.get(pages.size() - 1).view(segmentStart, position));
            sealedBytes += position - segmentStart;
            segmentStart = position;
        }
    }

    private void append(byte[] from, int start, int length) {
        if (length >= REFERENCE_BYTES && length > reservedBytes) {
            reference(ByteBuffer.wrap(from, start, length));
            return;
        }
        for (int copied = 0; copied < length; ) {
            int count = room(length - copied);
            System.arraycopy(from, start + copied, array, position, count);
            position += count;
            copied += count;
        }
    }

    /** Returns how many of the bytes can be copied now, at least one. Copying a value in parts fills every array. */
    private int room(int bytes) {
        ensureCapacity(1);
        return Math.min(bytes, array.length - position);
    }

    /** A pooled array and its reusable views. */
    private static final class Page {
        final byte[] bytes = new byte[ARRAY_BYTES];
        private final List<ByteBuffer> views = new ArrayList<>(1);
        private int viewsUsed;
        private @Nullable FrameBuffer owner;

        /**
         * Assigns this page to a buffer. If the owner changes, the cached views are discarded, because a failed write
         * by the previous owner may still modify the views' positions.
         */
        void assignTo(FrameBuffer buffer) {
            if (!buffer.equals(owner)) {
                owner = buffer;
                views.clear();
            }
            viewsUsed = 0;
        }

        ByteBuffer view(int from, int to) {
            if (viewsUsed < views.size()) {
                return views.get(viewsUsed++).limit(to).position(from);
            }
            ByteBuffer view = ByteBuffer.wrap(bytes, from, to - from);
            if (viewsUsed < MAX_CACHED_VIEWS) {
                views.add(view);
                viewsUsed++;
            }
            return view;
        }
    }

    /**
     * Receives protobuf's output. Protobuf's internal buffer is small, so any large array belongs to an immutable
     * {@link ByteString} and can safely be referenced.
     */
    private final class PageOutputStream extends OutputStream {
        @Override
        public void write(int value) {
            putByte(value);
        }

        @Override
        public void write(byte[] bytes, int start, int length) {
            append(bytes, start, length);
        }
    }

    /**
     * References large data instead of copying it. Small fragments of a concatenated ByteString are copied, which is
     * cheaper than writing each fragment separately.
     */
    private final class DataOutput extends ByteOutput {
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
            append(value, offset, length);
        }

        @Override
        public void write(ByteBuffer value) {
            byte[] bytes = new byte[value.remaining()];
            value.get(bytes);
            writeLazy(bytes, 0, bytes.length);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            if (value.remaining() >= REFERENCE_BYTES) {
                reference(value.duplicate());
                return;
            }
            while (value.hasRemaining()) {
                int count = room(value.remaining());
                value.get(array, position, count);
                position += count;
            }
        }
    }
}
