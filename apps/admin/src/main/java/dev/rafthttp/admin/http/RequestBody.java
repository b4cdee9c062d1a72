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
 * Reads a request body asynchronously into a {@link Sink}. Blocking sinks run on Jetty's thread pool. Non-blocking
 * sinks run on the selector thread until a byte limit is reached, and then continue on the pool. Only one thread reads
 * at a time.
 */
public final class RequestBody implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(RequestBody.class);

    /** Maximum number of bytes that the selector thread reads before yielding to its other connections. */
    private static final int TURN_BYTES = 128 << 10;

    /**
     * A fixed cost, in bytes, that is added to the size of each chunk when deciding whether to yield. Without it, a
     * body made of one-byte chunks could occupy the selector thread for too long.
     */
    static final int CHUNK_BYTES = 256;

    private final Request request;
    private final Sink sink;
    private final Runnable available;

    /** A chunk that was read on the selector thread and is waiting to be processed on a pool thread. */
    private Content.@Nullable Chunk deferred;

    /** Consumes a request body. */
    public interface Sink {
        /** Consumes the next bytes, without retaining the buffer. Returns false to stop reading. */
        boolean bytes(ByteBuffer arrived);

        /** Returns how many buffered bytes the sink would parse if it received {@code arriving} more bytes. */
        default int dueBytes(int arriving) {
            return 0;
        }

        /** Called when the body is complete. No further calls follow. */
        void end();

        /**
         * Called when the connection fails or another sink method throws. No further calls follow, unless this method
         * also throws.
         */
        void failed(Throwable cause);

        /** Returns whether the sink may block, for example on disk I/O. */
        default boolean mayBlock() {
            return true;
        }
    }

    public RequestBody(Request request, Sink sink) {
        this.request = request;
        this.sink = sink;
        this.available = sink.mayBlock() ? this : Invocable.from(InvocationType.NON_BLOCKING, () -> read(TURN_BYTES));
    }

    /** Reads the available content on the calling thread, then continues asynchronously. */
    @Override
    public void run() {
        read(Long.MAX_VALUE);
    }

    private void read(long turnBytes) {
        try {
            readChunks(turnBytes);
        } catch (RuntimeException | Error e) {
            if (deferred != null) {
                deferred.release();
                deferred = null;
            }
            // Notify the sink, because Jetty would only log the exception and leave the request open.
            sink.failed(e);
            LOG.error("failed to handle {} {}", request.getMethod(), request.getHttpURI(), e);
        }
    }

    private void readChunks(long turnBytes) {
        long turn = turnBytes;
        while (turn > 0) {
            Content.Chunk chunk = deferred == null ? request.read() : deferred;
            deferred = null;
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
                // Ignore transient failures (idle timeouts).
                continue;
            }
            if (sink.dueBytes(chunk.remaining()) > turnBytes) {
                deferred = chunk;
                break;
            }
            boolean isLast = chunk.isLast();
            if (!consume(chunk)) {
                return;
            }
            if (isLast) {
                sink.end();
                return;
            }
        }
        request.getComponents().getExecutor().execute(this);
    }

    private boolean consume(Content.Chunk chunk) {
        try {
            return !chunk.hasRemaining() || sink.bytes(chunk.getByteBuffer());
        } finally {
            chunk.release();
        }
    }
}
