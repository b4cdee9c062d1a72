package dev.rafthttp.admin.eventloop;

import dev.rafthttp.internal.util.EventLoopThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * A socket endpoint that limits the work done per <em>turn</em>. A turn lasts from one selection to the next.
 *
 * <p>Once the limit is reached, reads and writes return without transferring any data. The caller then waits for the
 * selector, which serves all other connections first. A connection that exceeded its read time runs its next turn on
 * the executor.
 *
 * <p>The limit is enforced below TLS and HTTP, so it also covers input that never reaches a handler, such as framing,
 * pipelined requests and discarded bodies. Reads are limited by time rather than size, because the processing cost per
 * byte varies by orders of magnitude.
 */
class LoopEndPoint extends SocketChannelEndPoint {
    /**
     * Maximum time spent reading per turn on the selector thread. Kept short because all other connections are waiting.
     */
    private static final long LOOP_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * Maximum time spent reading per turn on a thread other than the selector thread. Long enough to amortize the cost
     * of returning to the selector between turns.
     */
    private static final long POOL_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * The number of bytes that may always be read in a turn, regardless of the time limit. This minimum is needed
     * because Jetty closes a connection if it cannot discard a small unread body immediately.
     */
    private static final int MIN_TURN_BYTES = 16 << 10;

    /** Maximum number of bytes that selector threads may write per turn. */
    private static final int TURN_WRITE_BYTES = 1 << 20;

    /** Fixed cost charged per write call, in bytes. Copying this many bytes takes about as long as the call itself. */
    private static final int WRITE_CALL_BYTES = 4 << 10;

    private final Executor executor;

    // There is at most one reader and one writer at a time. The selector resets these fields without locking, so a
    // concurrent update may overwrite the reset. This is harmless: the turn ends early, and the next selection resets
    // the fields again.
    private volatile long bytesRead;
    private volatile long bytesWritten;
    private volatile long firstReadNanos;
    private volatile boolean readTimeExpired;

    /** The selector thread that has read all available data from the socket in this turn, or null. */
    private volatile @Nullable Thread drainedBy;

    /** @param executor runs blocking callbacks, and all callbacks after the connection has used up a turn */
    LoopEndPoint(
            SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler, Executor executor) {
        super(channel, selector, key, scheduler);
        this.executor = executor;
    }

    @Override
    public @Nullable Runnable onSelected() {
        boolean busy = readTimeExpired;
        readTimeExpired = false;
        drainedBy = null;
        bytesRead = 0;
        bytesWritten = 0;
        Runnable task = super.onSelected();
        if (task == null || (!busy && Invocable.getInvocationType(task) == InvocationType.NON_BLOCKING)) {
            return task;
        }
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            close(e);
        }
        return null;
    }

    @Override
    public int fill(ByteBuffer buffer) throws IOException {
        if (isInputShutdown()) {
            return -1;
        }
        if (Thread.currentThread().equals(drainedBy)) {
            return 0;
        }
        boolean onLoop = EventLoopThread.isCurrent();
        long before = bytesRead;
        if (before == 0) {
            firstReadNanos = System.nanoTime();
        } else if (before >= MIN_TURN_BYTES
                && System.nanoTime() - firstReadNanos >= (onLoop ? LOOP_TURN_NANOS : POOL_TURN_NANOS)) {
            readTimeExpired = true;
            return 0;
        }
        int filled = super.fill(buffer);
        bytesRead = before + Math.max(0, filled);
        // A short read means that the socket is empty. Record this, because Jetty would otherwise make four more system
        // calls to confirm it.
        if (onLoop && buffer.limit() < buffer.capacity()) {
            drainedBy = Thread.currentThread();
        }
        return filled;
    }

    @Override
    public boolean flush(ByteBuffer... buffers) throws IOException {
        if (!EventLoopThread.isCurrent()) {
            return super.flush(buffers);
        }
        long before = bytesWritten;
        long offered = BufferUtil.remaining(buffers);
        if (before >= TURN_WRITE_BYTES && offered > 0) {
            return false;
        }
        bytesWritten = before + WRITE_CALL_BYTES + offered;
        return super.flush(buffers);
    }
}
