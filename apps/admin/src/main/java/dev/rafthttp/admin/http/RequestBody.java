package dev.rafthttp.admin.http;

import java.nio.ByteBuffer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the body of a request as it arrives. A thread of Jetty's pool reads for a sink that may block. For any other sink,
 * the selector's thread reads a turn without a hand-off, and leaves the rest to the pool. One thread at a time reads.
 * While no bytes arrive, no thread waits.
 */
public final class RequestBody implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(RequestBody.class);

    /** How many bytes the selector's thread reads in a row, while its other connections wait. */
    private static final int TURN_BYTES = 128 << 10;

    /** What reading a chunk costs beside its bytes, in bytes that cost as much. HTTP allows chunks of one byte. */
    static final int CHUNK_BYTES = 256;

    private final Request request;
    private final Sink sink;
    private final Runnable available;

    /** What the selector's thread has read, and left to a thread of the pool. */
    private Content.@Nullable Chunk left;

    /** Takes the body. */
    public interface Sink {
        /** Takes the bytes that have arrived. Must not keep the buffer. Returns false to get no further bytes. */
        boolean bytes(ByteBuffer arrived);

        /** How many bytes of earlier calls it would parse if it got so many now. */
        default int dueBytes(int arriving) {
            return 0;
        }

        /** The body is complete. The last call. */
        void end();

        /** The connection is lost, or an earlier call threw an exception. The last call, unless it throws. */
        void failed(Throwable cause);

        /** Whether a call may wait for anything, such as a disk. */
        default boolean mayBlock() {
            return true;
        }
    }

    public RequestBody(Request request, Sink sink) {
        this.request = request;
        this.sink = sink;
        this.available = sink.mayBlock() ? this : Invocable.from(InvocationType.NON_BLOCKING, () -> read(TURN_BYTES));
    }

    /** Reads until there is nothing to read, on the caller's thread; then as the sink allows. */
    @Override
    public void run() {
        read(Long.MAX_VALUE);
    }

    private void read(long turnBytes) {
        try {
            readChunks(turnBytes);
        } catch (RuntimeException | Error e) {
            if (left != null) {
                left.release();
                left = null;
            }
            // Jetty would only log it, and leave the request open.
            sink.failed(e);
            LOG.error("a request failed: {} {}", request.getMethod(), request.getHttpURI(), e);
        }
    }

    private void readChunks(long turnBytes) {
        long turn = turnBytes;
        while (turn > 0) {
            Content.Chunk chunk = left == null ? request.read() : left;
            left = null;
            if (chunk == null) {
                request.demand(available);
                return;
            }
            turn -= CHUNK_BYTES + chunk.remaining();
            if (Content.Chunk.isFailure(chunk)) {
                if (Content.Chunk.isFailure(chunk, true)) {
                    sink.failed(chunk.getFailure());
                    return;
                }
                // An idle timeout, which is ignored here.
                continue;
            }
            if (sink.dueBytes(chunk.remaining()) > turnBytes) {
                left = chunk;
                break;
            }
            boolean isLast = chunk.isLast();
            if (!take(chunk)) {
                return;
            }
            if (isLast) {
                sink.end();
                return;
            }
        }
        request.getComponents().getExecutor().execute(this);
    }

    private boolean take(Content.Chunk chunk) {
        try {
            return !chunk.hasRemaining() || sink.bytes(chunk.getByteBuffer());
        } finally {
            chunk.release();
        }
    }
}
