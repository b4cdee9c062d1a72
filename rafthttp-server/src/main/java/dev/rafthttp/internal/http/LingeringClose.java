package dev.rafthttp.internal.http;

import dev.rafthttp.internal.jetty.ContentReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;

/**
 * Discards the rest of a request body after an early response, until the body ends, the connection closes or a timeout
 * expires. Closing a connection with unread bytes resets it, so a client that writes its entire body before reading
 * would lose the response.
 *
 * <p>Reads are non-blocking. The exchange is completed once, and only on the reading thread, because Jetty reads from
 * the connection when an exchange completes. Two concurrent reads could release a pooled buffer twice, and two
 * connections would then share that buffer.
 */
public final class LingeringClose implements ContentReader.Sink {
    /** The number of bytes to read between pauses. This value limits the read rate to about 1 Gbit/s. */
    static final int BYTES_PER_PAUSE = 1 << 20;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Closeable connection;
    private final Callback exchange;
    private final AtomicBoolean completed = new AtomicBoolean();

    /**
     * Creates a sink for a body that is already being read. Call after writing the response.
     *
     * @param connection closed on timeout, which fails the reader
     * @param exchange completed when reading stops
     */
    public LingeringClose(Closeable connection, Callback exchange) {
        this.connection = connection;
        this.exchange = exchange;
    }

    /**
     * Starts discarding the body at a limited rate, so that a client that never stops sending cannot saturate a CPU
     * core.
     *
     * @param timer schedules a task with a delay in nanoseconds
     */
    public void readThrottled(Content.Source body, Executor executor, ObjLongConsumer<Runnable> timer) {
        new ThrottledSink(body, executor, timer).reader.start();
    }

    private final class ThrottledSink implements ContentReader.Sink {
        private final ContentReader reader;
        private final ObjLongConsumer<Runnable> pauses;
        private long bytesSincePause;

        ThrottledSink(Content.Source body, Executor executor, ObjLongConsumer<Runnable> pauses) {
            this.reader = new ContentReader(body, executor, this);
            this.pauses = pauses;
        }

        @Override
        public boolean bytes(ByteBuffer chunk) throws IOException {
            if (bytesSincePause >= BYTES_PER_PAUSE) {
                bytesSincePause = 0;
                pauses.accept(reader::resume, PAUSE_NANOS);
                return false;
            }
            bytesSincePause += ContentReader.CHUNK_BYTES + chunk.remaining();
            return LingeringClose.this.bytes(chunk);
        }

        @Override
        public void end() {
            LingeringClose.this.end();
        }

        @Override
        public void failed(Throwable cause) {
            LingeringClose.this.failed(cause);
        }
    }

    /** Closes the connection if the exchange is still in flight, which fails the reader. Thread-safe. */
    public void timeOut() {
        if (!completed.get()) {
            IO.close(connection);
        }
    }

    @Override
    public boolean bytes(ByteBuffer chunk) throws IOException {
        if (completed.get()) {
            throw new IOException("received data after the exchange completed");
        }
        return true;
    }

    @Override
    public void end() {
        if (completed.compareAndSet(false, true)) {
            exchange.succeeded();
        }
    }

    /** Completes the exchange without an error response, because a response has already been written. */
    @Override
    public void failed(Throwable cause) {
        if (completed.compareAndSet(false, true)) {
            exchange.failed(cause);
        }
    }
}
