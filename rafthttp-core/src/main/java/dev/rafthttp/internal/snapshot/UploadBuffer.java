package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Reads an upload's content into a ring buffer, and maintains a digest of the bytes that have been released. This lets
 * an upload resume even if its data can be read only once.
 *
 * <p>Confined to the upload's executor. Reads run on another thread, but write only to an unused region of the buffer.
 */
final class UploadBuffer {
    /**
     * Maximum size of one read. The JDK caches a direct buffer for each thread, sized for the thread's largest read.
     */
    private static final int READ_BYTES = 128 << 10;

    /**
     * The maximum number of times that the source is rewound. An upload that restarts more often is unlikely to finish.
     */
    private static final int MAX_REWINDS = 3;

    private final SourceReader data;
    private final ByteBuffer trailer;
    private final byte[] ring;
    private final MessageDigest digest = Sha256.create();

    private long start;
    private long end;
    private boolean isDataOver;
    private boolean isReading;
    private int rewinds;

    UploadBuffer(Message message, SourceReader data, int capacity) {
        this.data = data;
        long size = data.size();
        int messageBytes = message.getSerializedSize();
        trailer = ByteBuffer.allocate(messageBytes + Long.BYTES)
                .put(message.toByteArray())
                .putLong(messageBytes)
                .flip();
        ring = new byte[size < 0 ? capacity : (int) Math.min(capacity, size + trailer.limit())];
    }

    int capacity() {
        return ring.length;
    }

    /** Returns the offset of the first byte that has not been released. */
    long start() {
        return start;
    }

    /** Returns the offset after the last byte read. */
    long end() {
        return end;
    }

    /** Returns the content length, or -1 while it is unknown. */
    long length() {
        if (isDataOver) {
            return end + trailer.remaining();
        }
        return data.size() < 0 ? -1 : data.size() + trailer.limit();
    }

    /** Returns whether all content has been read. */
    boolean isAllRead() {
        return isDataOver && !trailer.hasRemaining();
    }

    private boolean isFull() {
        return end - start == ring.length;
    }

    /** Starts a read, unless one is pending, the buffer is full or the data has ended. */
    void read(Executor owner, Runnable succeeded, Consumer<IOException> failed) {
        if (isReading || isDataOver || isFull()) {
            return;
        }
        isReading = true;
        ByteBuffer region = ByteBuffer.wrap(ring, (int) (end % ring.length), Math.min(READ_BYTES, contiguousSpace()));
        data.read(
                region,
                count -> owner.execute(() -> {
                    isReading = false;
                    isDataOver = count < 0;
                    end += Math.max(0, count);
                    appendTrailer();
                    succeeded.run();
                }),
                failed);
    }

    private int contiguousSpace() {
        return (int) Math.min(ring.length - (end - start), ring.length - end % ring.length);
    }

    private void appendTrailer() {
        while (isDataOver && trailer.hasRemaining() && !isFull()) {
            int count = Math.min(trailer.remaining(), contiguousSpace());
            trailer.get(ring, (int) (end % ring.length), count);
            end += count;
        }
    }

    /** Returns views of a byte range, which are valid until the range is released. */
    List<ByteBuffer> slice(long from, long to) {
        int first = (int) (from % ring.length);
        int count = (int) (to - from);
        int beforeWrap = Math.min(count, ring.length - first);
        ByteBuffer head = ByteBuffer.wrap(ring, first, beforeWrap);
        return beforeWrap == count ? List.of(head) : List.of(head, ByteBuffer.wrap(ring, 0, count - beforeWrap));
    }

    /**
     * Returns the digest of all content that precedes {@code offset}, which must be between {@link #start} and {@link
     * #end}.
     */
    ByteString digestBefore(long offset) {
        return Sha256.peek(digest, slice(start, offset));
    }

    /** Releases the bytes before an offset. */
    void release(long offset) {
        slice(start, offset).forEach(digest::update);
        start = offset;
        appendTrailer();
    }

    /**
     * Moves the buffer toward an offset by rewinding the source or by skipping bytes. Call this method again after each
     * read, until the buffer contains the offset.
     *
     * @return false if the offset has already been released and the source cannot be rewound
     */
    boolean seek(long offset) {
        if (offset < start && !isReading) {
            if (!data.canRewind() || rewinds++ == MAX_REWINDS) {
                return false;
            }
            data.rewind();
            digest.reset();
            trailer.rewind();
            start = 0;
            end = 0;
            isDataOver = false;
        }
        while (offset > end && isFull() && !isAllRead()) {
            release(end);
        }
        return true;
    }
}
