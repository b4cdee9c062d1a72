package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.util.EventLoopThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * A socket that its selector reads with one system call per wake-up. Jetty would make four more to learn that nothing
 * is left. A read that does not fill its buffer has shown that already, and the selector reports what arrives later.
 */
public class LoopEndPoint extends SocketChannelEndPoint {
    /** The selector's thread if it has emptied the socket since the last wake-up; otherwise null. */
    private volatile @Nullable Thread drainedBy;

    public LoopEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
        super(channel, selector, key, scheduler);
    }

    @Override
    public @Nullable Runnable onSelected() {
        drainedBy = null;
        return super.onSelected();
    }

    @Override
    public int fill(ByteBuffer buffer) throws IOException {
        if (Thread.currentThread().equals(drainedBy) && !isInputShutdown()) {
            return 0;
        }
        int filled = super.fill(buffer);
        if (buffer.limit() < buffer.capacity() && EventLoopThread.isCurrent()) {
            drainedBy = Thread.currentThread();
        }
        return filled;
    }
}
