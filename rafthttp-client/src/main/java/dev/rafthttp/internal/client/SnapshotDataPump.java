package dev.rafthttp.internal.client;

import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.snapshot.SnapshotScheduler;
import dev.rafthttp.internal.snapshot.SnapshotSender;
import dev.rafthttp.internal.util.Buffers;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.spi.AsyncSnapshotData;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.util.Callback;

/**
 * Moves snapshot data from its stream into a request's body, one buffer at a time. A read of the stream may block, and
 * holds a thread, unless the stream is an {@link AsyncSnapshotData}. A slow network holds none.
 *
 * <p>The thread that changes the state from {@link State#WAITING} to {@link State#READING} owns the stream and the
 * buffer, until it changes the state back.
 */
final class SnapshotDataPump {

    /** The most that Jetty writes at once. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final InputStream data;
    private final long size;
    private final AsyncRequestContent body;
    private final SnapshotDelivery delivery;
    private final Executor executor;
    private final Scheduler scheduler;
    private final SnapshotScheduler pacing;
    private final Consumer<IOException> broken;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

    /** Bytes read so far. Owned by the thread that reads. */
    private long read;

    private volatile Runnable stopped = () -> {};

    private enum State {
        /** A piece is being written, or has not arrived, or the executor has the next read. */
        WAITING,
        READING,
        /** Nothing is read any more. */
        STOPPED
    }

    /**
     * @param size of the snapshot data, or -1 if unknown
     * @param broken called at most once, if the snapshot data cannot be read or is not of that size
     */
    SnapshotDataPump(
            InputStream data,
            long size,
            AsyncRequestContent body,
            SnapshotDelivery delivery,
            PeerEnvironment environment,
            SnapshotScheduler pacing,
            Consumer<IOException> broken) {
        this.data = data;
        this.size = size;
        this.body = body;
        this.delivery = delivery;
        this.executor = environment.executor();
        this.scheduler = environment.scheduler();
        this.pacing = pacing;
        this.broken = broken;
    }

    /** Writes the bytes that come before the snapshot data, and then the snapshot data. */
    void start(ByteBuffer prefix) {
        ByteBuffer[] parts = Buffers.split(prefix);
        for (int i = 0; i < parts.length - 1; i++) {
            int bytes = parts[i].remaining();
            body.write(
                    false,
                    parts[i],
                    Callback.from(Callback.InvocationType.NON_BLOCKING, () -> count(bytes), cause -> {}));
        }
        write(parts[parts.length - 1]);
    }

    private void write(ByteBuffer piece) {
        int bytes = piece.remaining();
        // A write that fails ends the exchange, and the end of the exchange stops this pump.
        body.write(
                false, piece, Callback.from(Callback.InvocationType.NON_BLOCKING, () -> written(bytes), cause -> {}));
    }

    private void written(int bytes) {
        count(bytes);
        executor.execute(this::next);
    }

    private void count(int bytes) {
        delivery.wrote(bytes);
        delivery.meter().add(bytes);
    }

    private void writePaced(ByteBuffer piece) {
        long wait = pacing.reserve(piece.remaining());
        if (wait == 0) {
            write(piece);
        } else {
            scheduler.schedule(() -> executor.execute(() -> write(piece)), wait);
        }
    }

    private void next() {
        // The state stays WAITING during this call. Bytes that arrive at once start a task, which
        // must find a waiting pump.
        if (data instanceof AsyncSnapshotData arriving && !arriving.isReadable(() -> executor.execute(this::next))) {
            return;
        }
        if (!state.compareAndSet(State.WAITING, State.READING)) {
            return;
        }
        int count = -1;
        IOException failure = null;
        try {
            count = data.read(buffer, 0, Math.min(buffer.length, pacing.pieceBytes(0)));
            checkSize(count);
        } catch (IOException e) {
            failure = e;
        } catch (RuntimeException | Error e) {
            failure = new IOException("reading the snapshot data failed: " + e, e);
        }
        if (!state.compareAndSet(State.READING, State.WAITING)) {
            SnapshotSender.close(data);
            stopped.run();
        } else if (failure != null) {
            broken.accept(failure);
        } else if (count < 0) {
            delivery.meter().enter(SnapshotProgress.State.COMPLETING);
            body.close();
        } else {
            writePaced(ByteBuffer.wrap(buffer, 0, count));
        }
    }

    /**
     * Runs before the last piece is written. After that piece the peer would take a short file for a complete one.
     */
    private void checkSize(int count) throws IOException {
        if (count < 0 && size >= 0 && read < size) {
            throw new EOFException("the snapshot data ended after " + read + " bytes instead of " + size);
        }
        read += Math.max(count, 0);
        if (size >= 0 && read > size) {
            throw new IOException("the snapshot data has at least " + read + " bytes instead of " + size);
        }
    }

    /**
     * Reads no more, and closes the stream. If a read is under way, the close should end it. Call once.
     *
     * @param then run on a thread of the executor when the stream is closed and no read is under way
     */
    void stop(Runnable then) {
        stopped = then;
        boolean isRead = state.getAndSet(State.STOPPED) == State.READING;
        executor.execute(() -> {
            SnapshotSender.close(data);
            if (!isRead) {
                stopped.run();
            }
        });
    }

    @Override
    public String toString() {
        return "snapshot data, " + read + " of " + (size < 0 ? "an unknown number of" : size) + " bytes read, " + state;
    }
}
