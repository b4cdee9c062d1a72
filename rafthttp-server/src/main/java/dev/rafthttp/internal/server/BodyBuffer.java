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
 * Collects the body of a post, a batch or a part of an upload, within a size limit, a minimum data rate and the memory
 * budget. It grows with the bytes that arrive, so a length that is only announced takes no memory from others. Belongs
 * to the thread that reads the body.
 */
final class BodyBuffer {
    /** Below the size at which a small heap gives an array regions of its own. */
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
     * @param charge pays for the memory, and is closed by the caller
     */
    BodyBuffer(PeerEnvironment environment, int limit, long announcedBytes, Quota.Charge charge) {
        this.limit = limit;
        this.announcedBytes = announcedBytes;
        this.charge = charge;
        this.pace = new MinDataRate(environment.config().access(), environment.scheduler()::nanoTime);
    }

    /** Rejects a body of which so many bytes are announced, or have arrived. */
    static void checkLength(long bytes, int limit) throws RefusedException {
        if (bytes > limit) {
            throw new RefusedException(
                    Refusal.POST_TOO_LARGE,
                    "a body of at least " + bytes + " bytes, above the limit of " + limit,
                    "the limit is " + limit + " bytes");
        }
    }

    /**
     * Takes all bytes of a buffer.
     *
     * @throws IOException if the body arrives too slowly
     * @throws RefusedException if it is above the limit
     * @throws dev.rafthttp.internal.error.MemoryLimitException if the budget has no room for it now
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
     * Reads the whole body of a request, without blocking.
     *
     * @param whole run when it has arrived
     * @param failed gets what {@link #add} throws, or the failure of the connection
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

    /** How many bytes have arrived. */
    int size() {
        return size;
    }

    /** Hands the bytes over, and keeps no reference to them. */
    List<ByteBuffer> takePieces() {
        List<ByteBuffer> taken = pieces;
        pieces = new ArrayList<>();
        last = BufferUtil.EMPTY_BUFFER;
        taken.forEach(ByteBuffer::flip);
        return taken;
    }

    /** As {@link #takePieces}, without a copy. */
    ByteString take() {
        return ByteString.copyFrom(takePieces().stream()
                .map(piece -> UnsafeByteOperations.unsafeWrap(piece.array(), piece.arrayOffset(), piece.limit()))
                .toList());
    }
}
