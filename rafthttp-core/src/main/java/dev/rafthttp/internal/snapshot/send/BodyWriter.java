package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.internal.concurrent.Scheduler;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Streams a range of a snapshot's content into one request body, within the rate limit. Used for upload parts and for
 * etcd's single request. Thread-safe; the tasks of the {@link SourceReader} own the state.
 */
public final class BodyWriter {

    /** The maximum size of one read, and therefore of a block. It is the most that a block can hold. */
    static final int BUFFER_BYTES = 128 << 10;

    /** The request body. */
    public interface Sink {

        /** Writes without blocking, and runs {@code then} if the write succeeds. */
        void write(ByteBuffer piece, boolean isLast, Runnable then);
    }

    private final Scheduler scheduler;
    private final Pacer pacer;
    private final SnapshotDelivery delivery;
    private final SnapshotContent content;
    private final long from;
    private final long to;
    private final @Nullable PartEncoder encoder;
    private final ByteBuffer buffer;

    private ByteBuffer unwritten = ByteBuffer.allocate(0);

    /** The offset of the buffer in the content. */
    private long bufferOffset;

    private volatile long position;
    private volatile long lastWriteNanos;
    private volatile boolean isClosed;

    /** @param encoder closed with this writer; null to send the content as it is */
    BodyWriter(
            Scheduler scheduler,
            SnapshotRateLimiter rate,
            SnapshotDelivery delivery,
            SnapshotContent content,
            long from,
            long to,
            @Nullable PartEncoder encoder) {
        this.scheduler = scheduler;
        this.pacer = new Pacer(scheduler, rate);
        this.delivery = delivery;
        this.content = content;
        this.from = from;
        this.to = to;
        this.encoder = encoder;
        int bytes = (int) Math.min(BUFFER_BYTES, to - from);
        // The receiver stores only whole blocks, so they are small at a low rate. etcd's request has no blocks, and may
        // outlast the limit.
        buffer = ByteBuffer.allocate(encoder == null ? bytes : rate.pieceBytes(bytes));
        position = from;
        lastWriteNanos = scheduler.nanoTime();
    }

    /** Returns the length of the body, or -1 if it is compressed. */
    public long length() {
        return encoder == null ? to - from : encoder.encodedLength(to - from, buffer.capacity());
    }

    /** Returns the offset up to which the content has been written. Within a block, it is an estimate. */
    public long position() {
        return position;
    }

    /** Returns the time since the last write, excluding a wait for the rate limit. Negative during such a wait. */
    public long idleNanos() {
        return Math.min(scheduler.nanoTime() - lastWriteNanos, pacer.nanosSinceWait());
    }

    /** Writes the rest of the body, without blocking. A read failure ends the transfer. */
    public void writeTo(Sink sink) {
        execute(() -> {
            if (!unwritten.hasRemaining()) {
                bufferOffset = position;
                ByteBuffer bytes = content.read(position, to, buffer).duplicate();
                unwritten = encoder == null ? bytes : encoder.encode(bytes);
            }
            pacer.next(unwritten.remaining(), bytes -> execute(() -> write(sink, bytes)));
        });
    }

    private void write(Sink sink, int bytes) {
        ByteBuffer piece = unwritten.slice(unwritten.position(), bytes);
        unwritten.position(unwritten.position() + bytes);
        long next = bufferOffset + (long) buffer.limit() * unwritten.position() / unwritten.limit();
        delivery.wrote(bytes);
        delivery.meter().add(next - position);
        sink.write(piece, next == to, () -> {
            position = next;
            lastWriteNanos = scheduler.nanoTime();
            if (next < to) {
                writeTo(sink);
            }
        });
    }

    private void execute(SourceReader.Task task) {
        content.data().execute(() -> {
            if (!isClosed) {
                task.run();
            }
        });
    }

    /** Stops writing. Call once. */
    public void close() {
        isClosed = true;
        if (encoder != null) {
            content.data().execute(encoder::close);
        }
    }
}
