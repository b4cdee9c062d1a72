package dev.rafthttp.internal.jetty;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * A connection that writes large buffers in parts, and reads its socket only when there may be something to read. Jetty reads until a read brings nothing,
 * up to four times for each message of a quiet stream. But a read that does not fill its buffer has emptied the socket
 * (epoll(7), question 9), so the next read can wait for the selector.
 */
public class ReadyEndPoint extends SocketChannelEndPoint {
    /**
     * After a read of this size or more, the socket is read again at once. The stream is busy, so more has probably
     * arrived meanwhile, and the selector would only cost time.
     */
    static final int BUSY_BYTES = 4096;

    /** Large enough for the time of a system call not to matter. */
    static final int PART_BYTES = 128 << 10;

    /** Whether the last read emptied the socket, and the selector has reported nothing since. */
    private volatile boolean emptied;

    public ReadyEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
        super(channel, selector, key, scheduler);
    }

    /** Returns 0, as if the socket had been read, if it is known to be empty. The caller then waits for the selector. */
    @Override
    public int fill(ByteBuffer buffer) throws IOException {
        if (emptied) {
            return 0;
        }
        int room = BufferUtil.space(buffer);
        int filled = super.fill(buffer);
        emptied = filled > 0 && filled < Math.min(room, BUSY_BYTES);
        return filled;
    }

    /**
     * Java copies a buffer of the heap as a whole before it writes, and the thread keeps the memory of its largest copy. So
     * large buffers are written in parts.
     */
    @Override
    public boolean flush(ByteBuffer... buffers) throws IOException {
        if (!hasLarge(buffers)) {
            return super.flush(buffers);
        }
        for (ByteBuffer buffer : buffers) {
            if (!flushInParts(buffer)) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasLarge(ByteBuffer... buffers) {
        for (ByteBuffer buffer : buffers) {
            if (buffer.remaining() > PART_BYTES && !buffer.isDirect()) {
                return true;
            }
        }
        return false;
    }

    private boolean flushInParts(ByteBuffer buffer) throws IOException {
        int end = buffer.limit();
        try {
            while (buffer.position() < end) {
                buffer.limit(buffer.position() + Math.min(end - buffer.position(), PART_BYTES));
                if (!super.flush(buffer)) {
                    return false;
                }
            }
            return true;
        } finally {
            buffer.limit(end);
        }
    }

    @Override
    public Runnable onSelected() {
        emptied = false;
        return super.onSelected();
    }
}
