package dev.rafthttp.internal.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.jetty.MinDataRate;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Refusal;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Buffers the body of a post, batch or upload part, enforcing a size limit, a minimum data rate and the memory budget.
 * Memory is reserved as bytes arrive, so a large Content-Length alone reserves none. Confined to the thread that reads
 * the body.
 */
final class BodyBuffer {
    /** Small enough to avoid humongous allocations in a small heap. */
    private static final int MAX_PIECE_BYTES = 128 << 10;

    private final int limit;
    private final long announcedBytes;
    private final Quota.Charge charge;
    private final MinDataRate pace;
    private List<ByteBuffer> pieces = new ArrayList<>();
    private ByteBuffer last = BufferUtil.EMPTY_BUFFER;
    private int size;

    /**
     * @param announcedBytes the Content-Length, at most the limit; -1 if the body is chunked
     * @param charge accounts for the buffer's memory; the caller must close it
     */
    BodyBuffer(PeerEnvironment environment, int limit, long announcedBytes, Quota.Charge charge) {
        this.limit = limit;
        this.announcedBytes = announcedBytes;
        this.charge = charge;
        this.pace = new MinDataRate(environment.config().access(), environment.scheduler()::nanoTime);
    }

    /** Rejects a body whose declared or received length exceeds the limit. */
    static void checkLength(long bytes, int limit) throws RefusedException {
        if (bytes > limit) {
            throw new RefusedException(
                    Refusal.POST_TOO_LARGE,
                    "a body of at least " + bytes + " bytes, above the limit of " + limit,
                    "the limit is " + limit + " bytes");
        }
    }

    /**
     * Appends the remaining bytes of a buffer.
     *
     * @throws IOException if the body arrives too slowly
     * @throws RefusedException if the body exceeds the size limit
     * @throws dev.rafthttp.internal.error.MemoryLimitException if the memory budget is exhausted
     */
    void add(ByteBuffer arrived) throws IOException, RefusedException {
        pace.arrived(arrived.remaining());
        checkLength((long) size + arrived.remaining(), limit);
        charge.expect(announcedBytes);
        while (arrived.hasRemaining()) {
            if (!last.hasRemaining()) {
                long missing = (announcedBytes < 0 ? limit : announcedBytes) - size;
                int bytes = (int) Math.min(Math.max(size, arrived.remaining()), Math.min(MAX_PIECE_BYTES, missing));
                charge.reserve((long) size + bytes);
                last = ByteBuffer.allocate(bytes);
                pieces.add(last);
            }
            size += BufferUtil.put(arrived, last);
        }
    }

    /**
     * Reads the entire request body asynchronously.
     *
     * @param whole run when the body is complete
     * @param failed called with an exception from {@link #add} or a connection failure
     */
    void read(HttpServletRequest request, Executor executor, Runnable whole, Consumer<Throwable> failed) {
        ContentReader.Sink sink = new ContentReader.Sink() {
            @Override
            public boolean bytes(ByteBuffer arrived) throws IOException, RefusedException {
                add(arrived);
                return true;
            }

            @Override
            public void end() {
                whole.run();
            }

            @Override
            public void failed(Throwable cause) {
                failed.accept(cause);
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
        List<ByteBuffer> taken = pieces;
        pieces = new ArrayList<>();
        last = BufferUtil.EMPTY_BUFFER;
        taken.forEach(ByteBuffer::flip);
        return taken;
    }

    /** Like {@link #takePieces}, but wraps the buffers in a {@code ByteString} without copying. */
    ByteString take() {
        return ByteString.copyFrom(takePieces().stream()
                .map(piece -> UnsafeByteOperations.unsafeWrap(piece.array(), piece.arrayOffset(), piece.limit()))
                .toList());
    }
}
