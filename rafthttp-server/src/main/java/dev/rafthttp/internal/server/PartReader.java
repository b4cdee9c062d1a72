package dev.rafthttp.internal.server;

import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;

/**
 * Passes the body of an upload's part to the disk in <em>pieces</em>, and reads the next piece while the previous one
 * is written. A piece ends when its buffer is full or no more bytes have arrived, so a fast link gets few thread
 * handoffs, and a slow link gets no delay.
 *
 * <p>Confined to the reading thread, except for the upload's responses.
 */
final class PartReader implements ContentReader.Sink {
    private static final int BUFFERS = 2;

    /** Jetty's buffer, from which the pieces are copied. */
    private static final int INPUT_BYTES = 64 << 10;

    /** The buffer size until a piece has filled it, and for as long as memory is scarce. */
    private static final int SMALL_BYTES = 32 << 10;

    /** Large enough to amortize a handoff, and below the size of a humongous object in G1. */
    private static final int LARGE_BYTES = 256 << 10;

    private final Part part;
    private final Quota.Charge charge;
    private final ContentReader reader;

    private final Queue<ByteBuffer> written = new ConcurrentLinkedQueue<>();
    private final AtomicInteger piecesInFlight = new AtomicInteger();

    /** The first rejection. Those of later pieces are only its consequence. */
    private final AtomicReference<@Nullable Rejection> rejection = new AtomicReference<>();

    private int bufferBytes = SMALL_BYTES;
    private @Nullable ByteBuffer filling;
    private long position;

    /** The request that carries the part, and the upload that stores it. No method may block. */
    interface Part {
        /**
         * Stores the pieces in the order of the calls.
         *
         * @param position the offset of the piece in the body
         * @param then called once the piece is no longer needed
         */
        void store(long position, ByteBuffer piece, boolean isLast, Consumer<UploadResponse> then);

        /** Responds after the whole body has been read. */
        void respond(UploadResponse response);

        /** Responds without reading the rest of the body. */
        void reject(Rejection rejected);

        /** Ends a request whose connection has failed. */
        void abort();
    }

    /** Carries a rejection from the reading loop to {@link #failed}. */
    private static final class StopReading extends Exception {
        private static final long serialVersionUID = 1;
    }

    /** @param charge closed when the part ends */
    PartReader(Content.Source body, Executor executor, Quota.Charge charge, Part part) {
        this.part = part;
        this.charge = charge;
        reader = new ContentReader(body, executor, this);
    }

    void start() {
        reader.start();
    }

    @Override
    public boolean bytes(ByteBuffer chunk) throws StopReading {
        stopIfRejected();
        while (chunk.hasRemaining()) {
            if (filling == null && piecesInFlight.get() == BUFFERS) {
                return false;
            }
            ByteBuffer buffer = filling == null ? nextBuffer() : filling;
            filling = buffer;
            int count = Math.min(chunk.remaining(), buffer.remaining());
            buffer.put(chunk.slice(chunk.position(), count));
            chunk.position(chunk.position() + count);
            if (!buffer.hasRemaining()) {
                flush();
                if (charge.reserveIfPlentiful(INPUT_BYTES + BUFFERS * LARGE_BYTES)) {
                    bufferBytes = LARGE_BYTES;
                }
            }
        }
        return true;
    }

    private ByteBuffer nextBuffer() throws StopReading {
        try {
            charge.reserve(INPUT_BYTES + BUFFERS * SMALL_BYTES);
        } catch (MemoryLimitException e) {
            rejection.set(Rejection.explained(RejectionReason.POST_OUT_OF_MEMORY, String.valueOf(e.getMessage())));
            throw new StopReading();
        }
        ByteBuffer used = written.poll();
        return used != null && used.capacity() == bufferBytes ? used.clear() : ByteBuffer.allocate(bufferBytes);
    }

    /** Waits for the disk first, because a rejection could not interrupt the wait for the network. */
    @Override
    public boolean drained() throws StopReading {
        flush();
        boolean isStored = piecesInFlight.get() == 0;
        stopIfRejected();
        return isStored;
    }

    private void stopIfRejected() throws StopReading {
        if (rejection.get() != null) {
            throw new StopReading();
        }
    }

    private void flush() {
        ByteBuffer buffer = filling;
        if (buffer != null) {
            piecesInFlight.incrementAndGet();
            store(false, response -> {
                if (response instanceof Rejection rejected) {
                    rejection.compareAndSet(null, rejected);
                }
                written.add(buffer);
                piecesInFlight.decrementAndGet();
                reader.resume();
            });
        }
    }

    private void store(boolean isLast, Consumer<UploadResponse> then) {
        ByteBuffer piece = filling == null ? ByteBuffer.allocate(0) : filling.flip();
        filling = null;
        long start = position;
        position += piece.remaining();
        part.store(start, piece, isLast, then);
    }

    @Override
    public void end() {
        store(true, response -> {
            charge.close();
            part.respond(Objects.requireNonNullElse(rejection.get(), response));
        });
    }

    @Override
    public void failed(Throwable cause) {
        if (cause instanceof StopReading) {
            charge.close();
            part.reject(Objects.requireNonNull(rejection.get()));
        } else {
            // Keep what has arrived for the next attempt, and end the part to free its buffers.
            store(true, response -> charge.close());
            part.abort();
        }
    }
}
