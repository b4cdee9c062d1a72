package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.internal.snapshot.Rewindable;
import dev.rafthttp.spi.AsyncSnapshotData;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the data that the node posts to a spool file as fast as it comes, while the transport reads that file at the pace of the
 * peer. What does not fit is read straight from the post. The copying begins when the transport first asks for data, so nothing is
 * written for a peer that is away or refuses.
 *
 * <p>One thread at a time copies, and one reads. Guarded by its own lock, which is not held while they use the file.
 */
final class SpooledData extends AsyncSnapshotData implements Rewindable {
    private static final Logger LOG = LoggerFactory.getLogger(SpooledData.class);

    private static final int BUFFER_BYTES = 64 << 10;

    /** How much is reserved at a time if the size is unknown. */
    private static final long STRIDE_BYTES = 4 << 20;

    private final AsyncSnapshotData source;
    private final long size;
    private final SpoolFolder folder;
    private final Executor executor;

    /** Empty until the copying begins, because hundreds of snapshots may wait for their turn. */
    private byte[] buffer = {};

    private boolean isStarted;
    private boolean isComplete;
    private boolean isClosed;
    private @Nullable Throwable failure;
    private @Nullable FileChannel file;
    private long reserved;
    private long written;
    private long position;
    private @Nullable Runnable waiting;

    /** The first bytes that did not fit. The copying has then ended, and the source belongs to the reader. */
    private @Nullable ByteBuffer overflow;

    /** @param size in bytes, or -1 if it is unknown */
    SpooledData(AsyncSnapshotData source, long size, SpoolFolder folder, Executor executor) {
        this.source = source;
        this.size = size;
        this.folder = folder;
        this.executor = executor;
    }

    private void copyLater() {
        try {
            executor.execute(this::copy);
        } catch (RuntimeException | Error e) {
            change(() -> failure = e);
        }
    }

    private void copy() {
        try {
            while (source.isReadable(this::copyLater)) {
                int count = source.read(buffer, 0, buffer.length);
                if (count < 0) {
                    change(() -> isComplete = true);
                    return;
                }
                if (!append(count)) {
                    change(() -> overflow = ByteBuffer.wrap(buffer, 0, count));
                    return;
                }
                change(() -> written += count);
            }
        } catch (IOException | RuntimeException | Error e) {
            change(() -> failure = e);
        }
    }

    /** Returns false if the bytes do not fit. */
    private boolean append(int count) throws ClosedChannelException {
        try {
            if (written + count > reserved) {
                grow(size < 0 ? STRIDE_BYTES : size);
            }
            ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, count);
            while (bytes.hasRemaining()) {
                Objects.requireNonNull(file).write(bytes, written + bytes.position());
            }
            return true;
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            LOG.info(
                    "snapshot data is not spooled from byte {} on, and cannot be sent again: {}",
                    written,
                    e.getMessage());
            return false;
        }
    }

    private void grow(long bytes) throws IOException {
        folder.reserve(bytes);
        FileChannel opened = file;
        try {
            if (opened == null) {
                opened = folder.open();
            }
        } finally {
            adopt(opened, bytes);
        }
    }

    private void adopt(@Nullable FileChannel opened, long bytes) {
        synchronized (this) {
            file = opened;
            reserved += bytes;
            if (!isClosed) {
                return;
            }
        }
        close();
    }

    /** Changes the state, and wakes the reader. */
    private void change(Runnable change) {
        Runnable reader;
        synchronized (this) {
            change.run();
            reader = waiting;
            waiting = null;
        }
        if (reader != null) {
            reader.run();
        }
    }

    @Override
    public boolean isReadable(Runnable arrived) {
        synchronized (this) {
            if (isClosed || isComplete || failure != null || position < written) {
                return true;
            }
            if (overflow == null) {
                waiting = arrived;
                if (!isStarted) {
                    isStarted = true;
                    buffer = new byte[BUFFER_BYTES];
                    copyLater();
                }
                return false;
            }
            if (overflow.hasRemaining()) {
                return true;
            }
        }
        return source.isReadable(arrived);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        long from;
        long spooled;
        ByteBuffer rest;
        synchronized (this) {
            if (failure != null) {
                throw new IOException(failure.getMessage(), failure);
            }
            if (isClosed) {
                throw new ClosedChannelException();
            }
            if (position >= written && !isComplete && overflow == null) {
                throw new IOException("nothing has arrived: read only when isReadable returns true");
            }
            from = position;
            spooled = written - position;
            rest = overflow;
        }
        int count;
        if (spooled > 0) {
            count = Objects.requireNonNull(file)
                    .read(ByteBuffer.wrap(target, offset, (int) Math.min(length, spooled)), from);
        } else if (rest == null) {
            return -1;
        } else if (rest.hasRemaining()) {
            count = Math.min(length, rest.remaining());
            rest.get(target, offset, count);
        } else {
            count = source.read(target, offset, length);
        }
        synchronized (this) {
            position += Math.max(0, count);
        }
        return count;
    }

    @Override
    public synchronized boolean canRewind() {
        return position <= written;
    }

    @Override
    public void rewind() {
        change(() -> position = 0);
    }

    @Override
    public void close() {
        FileChannel opened;
        synchronized (this) {
            isClosed = true;
            opened = file;
            folder.release(reserved);
            reserved = 0;
        }
        IO.close(opened);
    }
}
