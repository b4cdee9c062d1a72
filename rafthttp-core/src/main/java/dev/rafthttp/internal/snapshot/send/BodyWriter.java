package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Writes one request body within the snapshot rate limit: a MsgSnap that contains its data, etcd's single request, or a
 * part of an upload. Thread-safe; each read or write starts the next, so they never overlap.
 */
public final class BodyWriter {

    /** The maximum size of one read and of the content in one write. It is the most that a block can hold. */
    static final int BUFFER_BYTES = 128 << 10;

    /** The request body. */
    public interface Sink {

        /** Writes without blocking, and runs {@code then} if the write succeeds. */
        void write(ByteBuffer piece, boolean isLast, Runnable then);
    }

    /** Supplies the body. */
    interface Source {

        /**
         * Reads the chunk at a position of the content, on an executor. If the read fails, the snapshot is aborted and
         * {@code then} is not called.
         */
        void read(long position, Consumer<Chunk> then);

        /** Called before each write, with its size and the share of the content that it carries. */
        default void writing(int bodyBytes, long contentBytes) {}

        default void close() {}
    }

    /** @param bytes the encoding of {@code contentBytes} bytes of content. Valid until the next read */
    record Chunk(ByteBuffer bytes, int contentBytes) {
        /** Returns content that is sent as it is. */
        static Chunk of(ByteBuffer content) {
            return new Chunk(content.slice(), content.remaining());
        }
    }

    private final Scheduler scheduler;
    private final Executor executor;
    private final SnapshotRateLimiter rate;
    private final Source source;
    private final long to;
    private final long length;

    private LongConsumer onPause = nanos -> {};
    private Chunk chunk = Chunk.of(ByteBuffer.allocate(0));
    private long chunkOffset;

    private volatile long position;
    private volatile long lastWriteNanos;
    private volatile long waitEndNanos;
    private volatile boolean isClosed;

    /** Creates a body of {@code length} bytes, or -1 if unknown, for the content between two offsets. */
    BodyWriter(PeerEnvironment environment, SnapshotRateLimiter rate, Source source, long from, long to, long length) {
        this.scheduler = environment.scheduler();
        this.executor = environment.executor();
        this.rate = rate;
        this.source = source;
        this.to = to;
        this.length = length;
        position = from;
        lastWriteNanos = scheduler.nanoTime();
        waitEndNanos = lastWriteNanos;
    }

    /**
     * Returns a writer for an encoded message, which it does not copy.
     *
     * @param onPause called with the nanoseconds that the next write must wait for the rate limit
     */
    public static BodyWriter of(
            PeerEnvironment environment, SnapshotRateLimiter rate, ByteBuffer message, LongConsumer onPause) {
        int length = message.remaining();
        Source slices = (position, then) -> {
            ByteBuffer slice = message.slice((int) position, (int) Math.min(BUFFER_BYTES, length - position));
            environment.executor().execute(() -> then.accept(Chunk.of(slice)));
        };
        BodyWriter writer = new BodyWriter(environment, rate, slices, 0, length, length);
        writer.onPause = onPause;
        return writer;
    }

    /** Returns the value for {@code Content-Length}, or -1 if the body is sent with chunked encoding. */
    public long length() {
        return length;
    }

    /** Returns the offset up to which the content has been written. Within a block, it is an estimate. */
    public long position() {
        return position;
    }

    /** Returns the time since the last write, excluding a wait for the rate limit. Negative during such a wait. */
    public long idleNanos() {
        long now = scheduler.nanoTime();
        return Math.min(now - lastWriteNanos, now - waitEndNanos);
    }

    /** Writes the rest of the body, without blocking. */
    public void writeTo(Sink sink) {
        if (chunk.bytes.hasRemaining()) {
            executor.execute(() -> pace(sink));
        } else if (!isClosed) {
            source.read(position, next -> {
                chunk = next;
                chunkOffset = position;
                pace(sink);
            });
        }
    }

    private void pace(Sink sink) {
        SnapshotRateLimiter.Permit permit = rate.reserve(chunk.bytes.remaining());
        long delay = permit.delayNanos();
        if (delay == 0) {
            write(sink, permit.bytes());
        } else {
            waitEndNanos = scheduler.nanoTime() + delay;
            onPause.accept(delay);
            scheduler.schedule(() -> executor.execute(() -> write(sink, permit.bytes())), delay);
        }
    }

    private void write(Sink sink, int count) {
        if (isClosed) {
            return;
        }
        ByteBuffer bytes = chunk.bytes;
        ByteBuffer piece = bytes.slice(bytes.position(), count);
        bytes.position(bytes.position() + count);
        long next = chunkOffset + (long) chunk.contentBytes * bytes.position() / bytes.limit();
        source.writing(count, next - position);
        sink.write(piece, next == to, () -> {
            position = next;
            lastWriteNanos = scheduler.nanoTime();
            if (next < to) {
                writeTo(sink);
            }
        });
    }

    /** Stops writing. Call once. */
    public void close() {
        isClosed = true;
        source.close();
    }
}
