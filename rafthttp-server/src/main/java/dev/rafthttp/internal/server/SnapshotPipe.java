package dev.rafthttp.internal.server;

import dev.rafthttp.SnapshotSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.util.BufferUtil;
import org.jspecify.annotations.Nullable;

/**
 * Passes posted snapshot data to the forwarding transport, one buffer at a time. Only the servlet thread reads the
 * request, so no read can outlive the exchange. The consumer never blocks. State is guarded by this object's monitor.
 */
final class SnapshotPipe implements SnapshotSource {
    private static final int BUFFER_BYTES = 64 << 10;

    private final long size;
    private ByteBuffer pending = BufferUtil.EMPTY_BUFFER;
    private @Nullable Runnable demanded;
    private @Nullable IOException failure;
    private boolean isComplete;
    private boolean isClosed;

    /** @param size in bytes, or {@link #UNKNOWN_SIZE} */
    SnapshotPipe(long size) {
        this.size = size;
    }

    /**
     * Copies the body into this pipe. Blocks until the body ends, a read fails, or the pipe is closed. Read failures
     * are passed to the consumer.
     */
    void fillFrom(InputStream body) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            while (awaitEmpty()) {
                int length = body.read(buffer);
                if (length < 0) {
                    publish(() -> isComplete = true);
                    return;
                }
                publish(() -> pending = ByteBuffer.wrap(buffer, 0, length));
            }
        } catch (IOException e) {
            publish(() -> failure = e);
        }
    }

    /** Waits until the pending buffer is consumed. Returns false if the pipe is closed. */
    private synchronized boolean awaitEmpty() throws InterruptedIOException {
        try {
            while (pending.hasRemaining() && !isClosed) {
                wait();
            }
            return !isClosed;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while forwarding a snapshot");
        }
    }

    private void publish(Runnable change) {
        Runnable readable;
        synchronized (this) {
            change.run();
            readable = demanded;
            demanded = null;
        }
        if (readable != null) {
            readable.run();
        }
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public synchronized int read(long position, ByteBuffer target) throws IOException {
        if (failure != null) {
            throw failure;
        }
        int count = BufferUtil.put(pending, target);
        notifyAll();
        return isComplete ? -1 : count;
    }

    @Override
    public void demand(Runnable readable) {
        synchronized (this) {
            if (!pending.hasRemaining() && !isComplete && failure == null) {
                demanded = readable;
                return;
            }
        }
        readable.run();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
