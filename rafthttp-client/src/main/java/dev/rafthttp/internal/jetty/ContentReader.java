package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.concurrent.Yielder;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * Reads a body incrementally from Jetty's buffers on the selector thread, without copying or dispatching. An idle body
 * holds no buffer.
 *
 * <p>A continuous body would starve the selector's other connections. After {@link #TURN_BYTES} consecutive bytes, and
 * after every pause, reading therefore moves to the executor until no more data is available.
 *
 * <p>Only one thread reads at a time. Any thread may call {@link #resume}.
 */
public final class ContentReader {
    /**
     * Maximum number of consecutive bytes read on the selector thread. In benchmarks, higher values delayed heartbeats
     * sent alongside large messages without improving throughput.
     */
    public static final int TURN_BYTES = 128 << 10;

    /**
     * The fixed cost, in bytes, that is counted against {@code TURN_BYTES} for each chunk in addition to its size. This
     * bounds the time spent on a body that consists of tiny chunks.
     */
    public static final int CHUNK_BYTES = 256;

    private final Content.Source source;
    private final Executor executor;
    private final Sink sink;
    private final boolean readsOnlyInCallbacks;
    private final Runnable available = this::readAvailable;
    private final Runnable rest = this::readRest;
    private final AtomicReference<State> state = new AtomicReference<>(State.READING);
    private final Yielder yielder = new Yielder();

    /** The chunk that the sink has not fully consumed. Owned by the reading thread. */
    private Content.@Nullable Chunk pending;

    /**
     * The executor thread that is currently reading. Source callbacks on this thread are exempt from the turn limit.
     */
    private volatile @Nullable Thread executorThread;

    private enum State {
        READING,
        /** {@link #resume} was called during a read, so the reader must retry instead of parking. */
        RESUMED,
        /** Reading is paused until {@link #resume} is called. */
        PARKED,
        /** The body has ended or failed. The sink receives no more calls. */
        DONE
    }

    /** Consumes the body. Called on the reading thread; must not block. */
    public interface Sink {
        /**
         * Consumes received bytes. Must not retain the buffer.
         *
         * @return true if all bytes were consumed and reading may continue, or false to pause. Unconsumed bytes are
         *     offered again after {@link ContentReader#resume}
         * @throws Exception to stop reading; the exception is passed to {@link #failed}
         */
        boolean bytes(ByteBuffer buffer) throws Exception;

        /**
         * Called when all bytes that have arrived are consumed.
         *
         * @return true to wait for more bytes, or false to pause until {@link ContentReader#resume}
         * @throws Exception to stop reading; the exception is passed to {@link #failed}
         */
        default boolean drained() throws Exception {
            return true;
        }

        /** Called when the body is complete. No further calls follow unless this method throws. */
        void end();

        /** Called when reading fails, or when {@link #bytes} or {@link #end} throws. No further calls follow. */
        void failed(Throwable cause);
    }

    /**
     * Creates a reader for a request body. Call {@link #start} to begin reading.
     *
     * @param source the body, which must have no other reader
     * @param executor continues reading after the selector thread's turn and after a pause
     */
    public ContentReader(Content.Source source, Executor executor, Sink sink) {
        this(source, executor, sink, false);
    }

    private ContentReader(Content.Source source, Executor executor, Sink sink, boolean readsOnlyInCallbacks) {
        this.source = source;
        this.executor = executor;
        this.sink = sink;
        this.readsOnlyInCallbacks = readsOnlyInCallbacks;
    }

    /**
     * Creates a reader for the body of a client response. Any thread may abort the exchange. Jetty prevents an abort
     * from running concurrently with a demand callback, but not with other reads, so this reader reads the source only
     * from those callbacks. See docs/adr/0002.
     */
    public static ContentReader ofResponse(Content.Source source, Executor executor, Sink sink) {
        return new ContentReader(source, executor, sink, true);
    }

    /** Starts reading, and sends {@code 100 Continue} if the sender expects it. Must be called only once. */
    public void start() {
        demand();
    }

    private void demand() {
        Thread caller = Thread.currentThread();
        // Jetty may call back on this thread, with the class loader of the servlet context that we are mounted on.
        Runnable onCaller = ContextLoader.current().wrap(available);
        source.demand(Invocable.from(
                InvocationType.NON_BLOCKING,
                () -> (caller.equals(Thread.currentThread()) ? onCaller : available).run()));
    }

    /**
     * Resumes reading on the executor, starting with any unconsumed bytes. Thread-safe, idempotent and non-blocking.
     */
    public void resume() {
        State before = state.getAndUpdate(now -> switch (now) {
            case PARKED -> State.READING;
            case READING, RESUMED -> State.RESUMED;
            case DONE -> State.DONE;
        });
        if (before == State.PARKED) {
            executor.execute(rest);
        }
    }

    private void readAvailable() {
        if (Thread.currentThread().equals(executorThread)) {
            read(Long.MAX_VALUE, true);
        } else {
            IoThread.runTurn(() -> read(TURN_BYTES, true));
        }
    }

    private void readRest() {
        executorThread = Thread.currentThread();
        try {
            read(Long.MAX_VALUE, !readsOnlyInCallbacks);
        } finally {
            executorThread = null;
        }
    }

    /**
     * @param mayReadSource whether to read new chunks from the source. If false, only the pending chunk is passed to
     *     the sink, and reading continues in the next demand callback
     */
    private void read(long turnBytes, boolean mayReadSource) {
        try {
            long turn = turnBytes;
            // Check the state first, because an executor may still run a task that it has rejected. By that time, the
            // source may have been reused for another request.
            while (turn > 0 && state.get() != State.DONE) {
                Content.Chunk chunk = pending == null && mayReadSource ? source.read() : pending;
                if (chunk == null) {
                    if (sink.drained()) {
                        demand();
                        return;
                    }
                    if (tryPark()) {
                        return;
                    }
                    if (turnBytes == TURN_BYTES) {
                        break;
                    }
                    continue;
                }
                pending = chunk;
                if (Content.Chunk.isFailure(chunk)) {
                    fail(chunk.getFailure());
                    return;
                }

                if (turnBytes > TURN_BYTES) {
                    // Never yield on the selector thread, because that would delay other connections.
                    yielder.before(chunk.remaining());
                }
                turn -= CHUNK_BYTES + chunk.remaining();
                if (!sink.bytes(chunk.getByteBuffer())) {
                    if (tryPark()) {
                        return;
                    }
                    if (turnBytes == TURN_BYTES) {
                        // resume() was called while bytes() was running. Leave the loop, because reading always resumes
                        // on the executor.
                        break;
                    }
                } else {
                    pending = null;
                    chunk.release();
                    if (chunk.isLast()) {
                        state.set(State.DONE);
                        sink.end();
                        return;
                    }
                }
            }
            if (state.get() != State.DONE) {
                executor.execute(rest);
            }
        } catch (Throwable e) {
            // Catch errors too, because Jetty would only log them and leave the body unread.
            fail(e);
        }
    }

    /** Parks the reader and returns true, unless {@link #resume} was called concurrently. */
    private boolean tryPark() {
        if (state.compareAndSet(State.READING, State.PARKED)) {
            return true;
        }
        state.set(State.READING);
        return false;
    }

    private void fail(Throwable cause) {
        Content.Chunk chunk = pending;
        if (chunk != null) {
            pending = null;
            chunk.release();
        }
        state.set(State.DONE);
        sink.failed(cause);
    }
}
