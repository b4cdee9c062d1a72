package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.util.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers posted snapshot data in a file, so that the node can upload at full speed while the transport reads at the
 * peer's speed. Data that does not fit on disk is read directly from the request body. Copying starts when the
 * transport first requests data, so nothing is written for a peer that is down or rejects the snapshot.
 *
 * <p>At most one thread copies and one thread reads at any time. The state is guarded by this object's lock, which is
 * not held while data is transferred.
 */
final class Spool implements SnapshotSource {
    private static final Logger LOG = LoggerFactory.getLogger(Spool.class);

    private static final int BUFFER_BYTES = 64 << 10;

    /** The increment in which disk space is reserved when the snapshot size is unknown. */
    private static final long RESERVATION_BYTES = 4 << 20;

    private enum State {
        NEW,
        COPYING,
        COMPLETE,
        /** Out of space. Copying has stopped, and the remaining data is read directly from the request body. */
        FULL,
        FAILED
    }

    private final SnapshotSource post;
    private final SpoolSpace space;
    private final Executor executor;
    private final LongConsumer consumed;

    private State state = State.NEW;
    private @Nullable IOException failure;
    private @Nullable FileChannel file;
    private long reserved;
    private long written;
    private long readPosition;
    private @Nullable Runnable waiting;
    private volatile boolean isPassingThrough;

    /**
     * @param post the posted data; the spool does not close it
     * @param consumed receives the data size once the post has been read completely
     */
    Spool(SnapshotSource post, SpoolSpace space, Executor executor, LongConsumer consumed) {
        this.post = post;
        this.space = space;
        this.executor = executor;
        this.consumed = consumed;
    }

    @Override
    public long size() {
        return post.size();
    }

    private int readPost(long position, ByteBuffer target) throws IOException {
        int count = post.read(position, target);
        if (count < 0) {
            consumed.accept(position);
        }
        return count;
    }

    private void copy(ByteBuffer buffer) {
        try {
            for (FileChannel out = fileWithSpace(); out != null; out = fileWithSpace()) {
                int count = readPost(written, buffer.clear());
                if (count == 0) {
                    post.demand(() -> executor.execute(() -> copy(buffer)));
                    return;
                }
                if (count < 0) {
                    advance(State.COMPLETE, 0);
                    return;
                }
                for (buffer.flip(); buffer.hasRemaining(); ) {
                    out.write(buffer);
                }
                advance(State.COPYING, count);
            }
            advance(State.FULL, 0);
        } catch (IOException e) {
            fail(e);
        } catch (RuntimeException e) {
            fail(new IOException("spooling failed: " + Failures.brief(e), e));
        }
    }

    /**
     * Reserves disk space for one more buffer and returns the spool file. Returns null if there is no space or the
     * spool is closed.
     */
    private synchronized @Nullable FileChannel fileWithSpace() {
        if (state != State.COPYING) {
            return null;
        }
        try {
            if (size() < 0 ? written + BUFFER_BYTES > reserved : file == null) {
                long more = size() < 0 ? RESERVATION_BYTES : size();
                space.reserve(more);
                reserved += more;
            }
            if (file == null) {
                file = space.open();
            }
            return file;
        } catch (IOException e) {
            LOG.debug(
                    "cannot spool snapshot data from offset {}; streaming without retries: {}",
                    written,
                    Failures.brief(e));
            return null;
        }
    }

    private void fail(IOException cause) {
        synchronized (this) {
            failure = cause;
        }
        advance(State.FAILED, 0);
    }

    /** Records copy progress and wakes the reader. */
    private void advance(State next, int bytes) {
        Runnable reader;
        synchronized (this) {
            state = failure == null ? next : State.FAILED;
            written += bytes;
            reader = waiting;
            waiting = null;
        }
        if (reader != null) {
            reader.run();
        }
    }

    @Override
    public int read(long position, ByteBuffer target) throws IOException {
        long spooled;
        FileChannel in;
        synchronized (this) {
            if (failure != null) {
                throw failure;
            }
            readPosition = position;
            spooled = written - position;
            in = file;
            if (spooled <= 0 && state != State.FULL) {
                return state == State.COMPLETE ? -1 : 0;
            }
        }
        if (spooled <= 0) {
            isPassingThrough = true;
            return readPost(position, target);
        }
        target.limit(target.position() + (int) Math.min(target.remaining(), spooled));
        return Objects.requireNonNull(in).read(target, position);
    }

    @Override
    public void demand(Runnable readable) {
        synchronized (this) {
            if (state == State.NEW) {
                state = State.COPYING;
                executor.execute(() -> copy(ByteBuffer.allocate(BUFFER_BYTES)));
            }
            if (state == State.COPYING && readPosition == written) {
                waiting = readable;
                return;
            }
        }
        if (isPassingThrough) {
            post.demand(readable);
        } else {
            readable.run();
        }
    }

    @Override
    public boolean canRewind() {
        return !isPassingThrough;
    }

    @Override
    public void close() {
        fail(new ClosedChannelException());
        synchronized (this) {
            space.release(reserved);
            reserved = 0;
            IO.close(file);
        }
    }
}
