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
 * Reads snapshot data from the remainder of a request body, applying backpressure to the client between reads.
 * Synchronized, because it may be closed during a read.
 */
final class BodySource implements SnapshotSource {
    private final Content.Source body;
    private final long size;
    private Content.@Nullable Chunk chunk;

    /** The task to run when Jetty signals content. Null unless a demand is pending. */
    private @Nullable Runnable demanded;

    /**
     * @param first the data already read from the body; this source releases it
     * @param size the data size in bytes, or {@link #UNKNOWN_SIZE}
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

    /**
     * Returns the next chunk that contains data, ends the body or signals a failure. Returns null if no content is
     * available.
     */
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
                    "failed to read snapshot data from the node: " + Failures.brief(next.getFailure()),
                    next.getFailure());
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
            body.demand(Invocable.from(Invocable.InvocationType.NON_BLOCKING, this::onContent));
        } else {
            readable.run();
        }
    }

    private void onContent() {
        Runnable task;
        synchronized (this) {
            task = Objects.requireNonNull(demanded);
            demanded = null;
        }
        task.run();
    }

    /** Stops reading, and leaves the rest of the body unconsumed. */
    @Override
    public synchronized void close() {
        if (chunk != null) {
            chunk.release();
        }
        chunk = Content.Chunk.from(new ClosedChannelException());
    }

    /**
     * Runs the task as soon as no demand is pending, because Jetty allows only one demand at a time. Call this after
     * {@link #close}.
     */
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
