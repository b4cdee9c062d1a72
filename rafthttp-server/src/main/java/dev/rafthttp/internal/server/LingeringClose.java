package dev.rafthttp.internal.server;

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
 * The rest of a body whose request got a response before its end. It is read and discarded until the sender has sent it
 * all, or has closed the connection, or the time is over. If a connection were closed with unread bytes, it would be
 * reset, and a client that writes its whole body before it reads would lose the response.
 *
 * <p>Holds no thread while nothing arrives. Ends the exchange once, and only on the thread that reads. Jetty
 * itself reads when an exchange ends. If another thread read at that moment, a buffer would return to the pool twice, and
 * two connections would share it.
 */
final class LingeringClose implements ContentReader.Sink {
    /** With the pause, about what a link of 1 Gbit/s brings. */
    static final int PORTION_BYTES = 1 << 20;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Closeable connection;
    private final Callback exchange;
    private final AtomicBoolean isOver = new AtomicBoolean();

    /**
     * Makes a sink for a body that is being read already. Call after the response was written.
     *
     * @param connection closed when the time is over, so that the reader fails
     * @param exchange ended when nothing more is read
     */
    LingeringClose(Closeable connection, Callback exchange) {
        this.connection = connection;
        this.exchange = exchange;
    }

    /**
     * Reads a body that has no reader, with pauses. A sender that never stops would otherwise get a whole core.
     *
     * @param timer runs a task after so many nanoseconds
     */
    void readSlowly(Content.Source body, Executor executor, ObjLongConsumer<Runnable> timer) {
        new Portions(body, executor, timer).reader.start();
    }

    private final class Portions implements ContentReader.Sink {
        private final ContentReader reader;
        private final ObjLongConsumer<Runnable> pauses;
        private long sincePause;

        Portions(Content.Source body, Executor executor, ObjLongConsumer<Runnable> pauses) {
            this.reader = new ContentReader(body, executor, this);
            this.pauses = pauses;
        }

        @Override
        public boolean bytes(ByteBuffer arrived) throws IOException {
            if (sincePause >= PORTION_BYTES) {
                sincePause = 0;
                pauses.accept(reader::resume, PAUSE_NANOS);
                return false;
            }
            sincePause += ContentReader.CHUNK_BYTES + arrived.remaining();
            return LingeringClose.this.bytes(arrived);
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

    /** Closes the connection, unless the exchange has ended. The reader then fails, and ends it. Any thread. */
    void giveUp() {
        if (!isOver.get()) {
            IO.close(connection);
        }
    }

    @Override
    public boolean bytes(ByteBuffer arrived) throws IOException {
        if (isOver.get()) {
            throw new IOException("the sender continues although it got a response");
        }
        return true;
    }

    @Override
    public void end() {
        if (isOver.compareAndSet(false, true)) {
            exchange.succeeded();
        }
    }

    /** The response has been written. Only the end of the exchange remains to be told. */
    @Override
    public void failed(Throwable cause) {
        if (isOver.compareAndSet(false, true)) {
            exchange.failed(cause);
        }
    }
}
