package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The part of an upload's content that has been read and not yet released, in a ring, and the digest of all before it. So a stream
 * that can be read only once is resumed as well as a file.
 *
 * <p>Belongs to the upload's owner. Only a {@link #prepareRead read} runs on another thread, into a region that nobody else uses.
 */
final class UploadBuffer {
    /** The JDK keeps a direct buffer of the size of a thread's largest read. */
    private static final int READ_BYTES = 128 << 10;

    private final InputStream data;
    private final long size;
    private final ByteBuffer trailer;
    private final byte[] ring;
    private final MessageDigest digest = Sha256.create();

    private long start;
    private long end;
    private boolean isDataOver;

    /** @param size of the data; -1 if unknown */
    UploadBuffer(Message message, InputStream data, long size, int capacity) {
        this.data = data;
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

    /** A read of the data, which may block. Its result goes to {@link #filled}. */
    Callable<Integer> prepareRead() {
        int from = (int) (end % ring.length);
        int most = Math.min(READ_BYTES, contiguousSpace());
        return () -> data.read(ring, from, most);
    }

    private int contiguousSpace() {
        return (int) Math.min(ring.length - (end - start), ring.length - end % ring.length);
    }

    /**
     * Takes the result of a read.
     *
     * @throws IOException if the data does not have the size that was announced
     */
    void filled(int count) throws IOException {
        isDataOver = count < 0;
        end += Math.max(0, count);
        if (size >= 0 && isDataOver && end < size) {
            throw new EOFException("the snapshot data ended after " + end + " bytes instead of " + size);
        }
        if (size >= 0 && end > size) {
            throw new IOException("the snapshot data has at least " + end + " bytes instead of " + size);
        }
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

    boolean canRewind() {
        return start == 0 || (data instanceof Rewindable again && again.canRewind());
    }

    /** Goes back to offset 0. Not during a read. */
    void rewind() {
        ((Rewindable) data).rewind();
        digest.reset();
        trailer.rewind();
        start = 0;
        end = 0;
        isDataOver = false;
    }
}
