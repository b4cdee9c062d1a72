package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.util.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot data in the rest of a request's body. While nobody reads it, the client gets backpressure. Any thread;
 * guarded by its own lock, because it may be closed during a read.
 */
final class BodySource implements SnapshotSource {
    private final Content.Source body;
    private final long size;
    private Content.@Nullable Chunk chunk;

    /** Runs when Jetty calls back. Null unless a demand is pending. */
    private @Nullable Runnable demanded;

    /**
     * @param first the beginning of the data, which has been read from the body. Released here
     * @param size of the data in bytes, or {@link #UNKNOWN_SIZE}
     */
    BodySource(Content.Chunk first, Content.Source body, long size) {
        this.chunk = first;
        this.body = body;
        this.size = size;
    }

    @Override
    public long size() {
        return size;
    }

    /** A chunk with bytes, the end, or a failure; null if nothing has arrived. */
    private Content.@Nullable Chunk current() {
        if (chunk == null) {
            chunk = body.read();
        }
        while (chunk != null && !chunk.hasRemaining() && !chunk.isLast() && !Content.Chunk.isFailure(chunk)) {
            chunk.release();
            chunk = body.read();
        }
        return chunk;
    }

    @Override
    public synchronized int read(long position, ByteBuffer target) throws IOException {
        int count = 0;
        Content.Chunk next = current();
        while (next != null && next.hasRemaining() && target.hasRemaining()) {
            count += BufferUtil.put(next.getByteBuffer(), target);
            next = current();
        }
        if (next != null && Content.Chunk.isFailure(next)) {
            throw new IOException(
                    "the request with its data failed: " + Failures.brief(next.getFailure()), next.getFailure());
        }
        return count == 0 && next != null ? -1 : count;
    }

    @Override
    public void demand(Runnable readable) {
        boolean waits;
        synchronized (this) {
            waits = current() == null;
            demanded = waits ? readable : null;
        }
        if (waits) {
            body.demand(Invocable.from(Invocable.InvocationType.NON_BLOCKING, this::arrived));
        } else {
            readable.run();
        }
    }

    private void arrived() {
        Runnable task;
        synchronized (this) {
            task = Objects.requireNonNull(demanded);
            demanded = null;
        }
        task.run();
    }

    /** Stops reading. What is left of the body stays in the request. */
    @Override
    public synchronized void close() {
        if (chunk != null) {
            chunk.release();
        }
        chunk = Content.Chunk.from(new ClosedChannelException());
    }

    /** After {@link #close}, runs a task as soon as others may read the body. Jetty allows one demand at a time. */
    void whenReleased(Runnable task) {
        synchronized (this) {
            if (demanded != null) {
                demanded = task;
                return;
            }
        }
        task.run();
    }
}
