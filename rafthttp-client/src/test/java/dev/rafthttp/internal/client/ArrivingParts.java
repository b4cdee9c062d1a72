package dev.rafthttp.internal.client;

import dev.rafthttp.SnapshotSource;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** A snapshot source that the test feeds one part at a time. */
final class ArrivingParts implements SnapshotSource {
    private final long size;

    // Guarded by this.
    private final Queue<byte[]> parts = new ArrayDeque<>();
    private @Nullable Runnable demandCallback;
    private boolean ended;
    private boolean closed;

    ArrivingParts(long size) {
        this.size = size;
    }

    /** Adds a part. Each read returns one whole part. */
    void arrive(byte[] part) {
        synchronized (this) {
            parts.add(part);
        }
        notifyReader();
    }

    /** Signals the end of the data. */
    void end() {
        synchronized (this) {
            ended = true;
        }
        notifyReader();
    }

    private void notifyReader() {
        Runnable waiting;
        synchronized (this) {
            waiting = demandCallback;
            demandCallback = null;
        }
        if (waiting != null) {
            waiting.run();
        }
    }

    /** Returns whether the sender is waiting for more data. */
    synchronized boolean isAwaited() {
        return demandCallback != null;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public void demand(Runnable readable) {
        synchronized (this) {
            if (parts.isEmpty() && !ended) {
                demandCallback = readable;
                return;
            }
        }
        readable.run();
    }

    @Override
    public synchronized int read(long position, ByteBuffer target) {
        byte[] part = parts.poll();
        if (part == null) {
            return ended ? -1 : 0;
        }
        target.put(part);
        return part.length;
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
