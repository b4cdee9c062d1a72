package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;

/**
 * The part of an upload's content that has been read and not yet released, in a ring, and the digest of all before it.
 * So a stream that can be read only once is resumed as well as a file.
 *
 * <p>Belongs to the upload's owner. Only a {@link #nextRegion read} runs on another thread, into a region that nobody
 * else uses.
 */
final class UploadBuffer {
    /** The JDK keeps a direct buffer of the size of a thread's largest read. */
    private static final int READ_BYTES = 128 << 10;

    private final long size;
    private final ByteBuffer trailer;
    private final byte[] ring;
    private final MessageDigest digest = Sha256.create();

    private long start;
    private long end;
    private boolean isDataOver;

    /** @param size of the data; -1 if unknown */
    UploadBuffer(Message message, long size, int capacity) {
        this.size = size;
        int messageBytes = message.getSerializedSize();
        trailer = ByteBuffer.allocate(messageBytes + Long.BYTES)
                .put(message.toByteArray())
                .putLong(messageBytes)
                .flip();
        ring = new byte[size < 0 ? capacity : (int) Math.min(capacity, size + trailer.limit())];
    }

    /** The offset of the first byte that has not been released. */
    long start() {
        return start;
    }

    /** The offset after the last byte that has been read. */
    long end() {
        return end;
    }

    /** The length of the content; -1 while it is unknown. */
    long length() {
        if (isDataOver) {
            return end + trailer.remaining();
        }
        return size < 0 ? -1 : size + trailer.limit();
    }

    /** Whether {@link #end} is the end of the content. */
    boolean isAllRead() {
        return isDataOver && !trailer.hasRemaining();
    }

    boolean isFull() {
        return end - start == ring.length;
    }

    /** Whether the data has more to give, and there is space for it. */
    boolean wantsRead() {
        return !isDataOver && !isFull();
    }

    /** Where the next read puts its bytes. Its result goes to {@link #filled}. */
    ByteBuffer nextRegion() {
        return ByteBuffer.wrap(ring, (int) (end % ring.length), Math.min(READ_BYTES, contiguousSpace()));
    }

    private int contiguousSpace() {
        return (int) Math.min(ring.length - (end - start), ring.length - end % ring.length);
    }

    /** Takes the result of a read: a number of bytes, or -1 at the end of the data. */
    void filled(int count) {
        isDataOver = count < 0;
        end += Math.max(0, count);
        appendTrailer();
    }

    private void appendTrailer() {
        while (isDataOver && trailer.hasRemaining() && !isFull()) {
            int count = Math.min(trailer.remaining(), contiguousSpace());
            trailer.get(ring, (int) (end % ring.length), count);
            end += count;
        }
    }

    /** Views of the bytes between two offsets, valid until these are released. */
    List<ByteBuffer> slice(long from, long to) {
        int first = (int) (from % ring.length);
        int count = (int) (to - from);
        int beforeWrap = Math.min(count, ring.length - first);
        ByteBuffer head = ByteBuffer.wrap(ring, first, beforeWrap);
        return beforeWrap == count ? List.of(head) : List.of(head, ByteBuffer.wrap(ring, 0, count - beforeWrap));
    }

    /** The digest of the content before an offset, which is from {@link #start} to {@link #end}. */
    ByteString digestBefore(long offset) {
        return Sha256.peek(digest, slice(start, offset));
    }

    /** Gives up the bytes before an offset. */
    void release(long offset) {
        slice(start, offset).forEach(digest::update);
        start = offset;
        appendTrailer();
    }

    /** Goes back to offset 0. Not during a read. */
    void rewind() {
        digest.reset();
        trailer.rewind();
        start = 0;
        end = 0;
        isDataOver = false;
    }
}
