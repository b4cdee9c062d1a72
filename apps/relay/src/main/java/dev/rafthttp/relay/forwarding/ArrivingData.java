package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.spi.AsyncSnapshotData;
import java.io.IOException;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot data in the body of a request. While nobody reads, the sender gets backpressure. Any thread; guarded by its own lock,
 * because the transport may close it during a read.
 */
final class ArrivingData extends AsyncSnapshotData {
    private final Content.Source body;
    private Content.@Nullable Chunk chunk;

    /** @param first the beginning of the data, which has been read from the body. Released here */
    ArrivingData(Content.Chunk first, Content.Source body) {
        this.chunk = first;
        this.body = body;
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
    public synchronized boolean isReadable(Runnable arrived) {
        try {
            if (current() == null) {
                body.demand(arrived);
                return false;
            }
        } catch (RuntimeException e) {
            chunk = Content.Chunk.from(e);
        }
        return true;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    /** Takes what has arrived. Call only when it {@linkplain #isReadable is readable}. */
    @Override
    public synchronized int read(byte[] target, int offset, int length) throws IOException {
        int count = 0;
        Content.Chunk next = current();
        while (count < length && next != null && next.hasRemaining()) {
            count += next.get(target, offset + count, length - count);
            next = current();
        }
        if (next != null && Content.Chunk.isFailure(next)) {
            throw new IOException(
                    "its sender's request broke: " + Failures.brief(next.getFailure()), next.getFailure());
        }
        return count == 0 && next != null && !next.hasRemaining() ? -1 : count;
    }

    @Override
    public synchronized void close() {
        if (chunk != null) {
            chunk.release();
        }
        chunk = Content.Chunk.from(new IOException("closed"));
    }
}
