package dev.rafthttp.internal.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Buffers the body of a post or batch, enforcing a size limit, a minimum data rate and the memory budget.
 * Memory is reserved as bytes arrive, so a large Content-Length alone reserves none. Confined to the thread that reads
 * the body.
 */
final class BodyBuffer {
    /** The maximum size of each buffer. With a small heap, G1 would treat larger buffers as humongous objects. */
    private static final int MAX_PIECE_BYTES = 128 << 10;

    private final int limit;
    private final long contentLength;
    private final Quota.Charge charge;
    private final MinDataRate minRate;
    private List<ByteBuffer> pieces = new ArrayList<>();
    private ByteBuffer last = BufferUtil.EMPTY_BUFFER;
    private int size;

    /**
     * @param contentLength the Content-Length, at most the limit; -1 if the body is chunked
     * @param charge accounts for the buffer's memory; the caller must close it
     */
    BodyBuffer(PeerEnvironment environment, int limit, long contentLength, Quota.Charge charge) {
        this.limit = limit;
        this.contentLength = contentLength;
        this.charge = charge;
        this.minRate = new MinDataRate(environment.config().access(), environment.scheduler()::nanoTime);
    }

    /** Rejects a body whose declared or received length exceeds the limit. */
    static void checkLength(long bytes, int limit) throws RejectedException {
        if (bytes > limit) {
            throw new RejectedException(Rejection.of(
                    RejectionReason.POST_TOO_LARGE,
                    "request body exceeds the limit of " + limit + " bytes (size: at least " + bytes + " bytes)",
                    "the limit is " + limit + " bytes"));
        }
    }

    /**
     * Appends the remaining bytes of a buffer.
     *
     * @throws IOException if the body arrives too slowly
     * @throws RejectedException if the body exceeds the size limit
     * @throws dev.rafthttp.internal.error.MemoryLimitException if the memory budget is exhausted
     */
    void add(ByteBuffer chunk) throws IOException {
        minRate.record(chunk.remaining());
        checkLength((long) size + chunk.remaining(), limit);
        charge.expect(contentLength);
        while (chunk.hasRemaining()) {
            if (!last.hasRemaining()) {
                long remaining = (contentLength < 0 ? limit : contentLength) - size;
                int bytes = (int) Math.min(Math.max(size, chunk.remaining()), Math.min(MAX_PIECE_BYTES, remaining));
                charge.reserve((long) size + bytes);
                last = ByteBuffer.allocate(bytes);
                pieces.add(last);
            }
            size += BufferUtil.put(chunk, last);
        }
    }

    /**
     * Reads the entire request body asynchronously.
     *
     * @param onComplete run when the body is complete
     * @param onFailure called with an exception from {@link #add} or a connection failure
     */
    void read(HttpServletRequest request, Executor executor, Runnable onComplete, Consumer<Throwable> onFailure) {
        ContentReader.Sink sink = new ContentReader.Sink() {
            @Override
            public boolean bytes(ByteBuffer chunk) throws IOException {
                add(chunk);
                return true;
            }

            @Override
            public void end() {
                onComplete.run();
            }

            @Override
            public void failed(Throwable cause) {
                onFailure.accept(cause);
            }
        };
        new ContentReader(Exchanges.body(request), executor, sink).start();
    }

    /** Returns the number of bytes received. */
    int size() {
        return size;
    }

    /** Transfers ownership of the buffered bytes to the caller. */
    List<ByteBuffer> takePieces() {
        List<ByteBuffer> result = pieces;
        pieces = new ArrayList<>();
        last = BufferUtil.EMPTY_BUFFER;
        result.forEach(ByteBuffer::flip);
        return result;
    }

    /** Like {@link #takePieces}, but wraps the buffers in a {@code ByteString} without copying. */
    ByteString take() {
        return ByteString.copyFrom(takePieces().stream()
                .map(piece -> UnsafeByteOperations.unsafeWrap(piece.array(), piece.arrayOffset(), piece.limit()))
                .toList());
    }
}
