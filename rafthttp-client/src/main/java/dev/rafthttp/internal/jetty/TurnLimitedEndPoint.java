package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.IoThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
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
 * Every connection of our clients and servers uses it, so none of them can monopolize a selector or a thread.
 *
 * <p>Once the limit is reached, reads and writes return without transferring any data. The caller then waits for the
 * selector, which serves all other connections first. A connection that exceeded its read time runs its next turn on
 * the executor.
 *
 * <p>The limit is enforced below TLS and HTTP, so it also covers input that never reaches a handler, such as framing,
 * interim responses, pipelined requests and discarded bodies. Reads are limited by time rather than size, because the
 * processing cost per byte varies by orders of magnitude.
 */
public class TurnLimitedEndPoint extends SocketChannelEndPoint implements Executor {
    /**
     * Maximum time spent reading per turn on the selector thread. Kept short because all other connections are waiting.
     */
    private static final long SELECTOR_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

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
    /** Whether the connection used up its previous turn. */
    private volatile boolean isBusy;

    /** The selector thread that has read all available data from the socket in this turn, or null. */
    private volatile @Nullable Thread drainedBy;

    /** @param executor runs blocking callbacks, and all callbacks after the connection has used up a turn */
    public TurnLimitedEndPoint(
            SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler, Executor executor) {
        super(channel, selector, key, scheduler);
        this.executor = executor;
    }

    /** Returns whether non-blocking callbacks may run on the selector thread in this turn. */
    protected boolean mayUseSelectorThread() {
        return !isBusy;
    }

    /** Returns whether a turn is over after it has read the given number of bytes in the given time. */
    protected boolean isTurnOver(long bytes, long nanos) {
        return bytes >= MIN_TURN_BYTES && nanos >= (IoThread.isCurrent() ? SELECTOR_TURN_NANOS : POOL_TURN_NANOS);
    }

    /** Runs a task of this connection on a thread other than the selector's. */
    @Override
    public void execute(Runnable task) {
        executor.execute(task);
    }

    @Override
    public @Nullable Runnable onSelected() {
        isBusy = readTimeExpired;
        readTimeExpired = false;
        drainedBy = null;
        bytesRead = 0;
        bytesWritten = 0;
        Runnable task = super.onSelected();
        if (task == null) {
            return null;
        }
        if (mayUseSelectorThread() && Invocable.getInvocationType(task) == InvocationType.NON_BLOCKING) {
            return Invocable.from(InvocationType.NON_BLOCKING, () -> IoThread.runTurn(task));
        }
        execute(task);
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
        long before = bytesRead;
        if (before == 0) {
            firstReadNanos = System.nanoTime();
        } else if (isTurnOver(before, System.nanoTime() - firstReadNanos)) {
            readTimeExpired = true;
            return 0;
        }
        int filled = super.fill(buffer);
        bytesRead = before + Math.max(0, filled);
        // A short read means that the socket is empty. Record this, because Jetty would otherwise make four more system
        // calls to confirm it.
        if (buffer.limit() < buffer.capacity() && IoThread.isCurrent()) {
            drainedBy = Thread.currentThread();
        }
        return filled;
    }

    @Override
    public boolean flush(ByteBuffer... buffers) throws IOException {
        if (!IoThread.isCurrent()) {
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
