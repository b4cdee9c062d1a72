package dev.rafthttp.internal.snapshot.send;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.log.Failures;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks that read a {@link SnapshotSource}, one at a time, and validates its size. This isolates transfers
 * from blocking in user code. Thread-safe.
 */
final class SourceReader {
    private final GuardedSource source;
    private final Executor executor;
    private final Executor tasks;
    private final Consumer<IOException> onFailure;
    private volatile boolean isClosed;

    // Set by the constructor. If the size cannot be determined, the first read reports the error.
    private long size;
    private @Nullable IOException sizeFailure;

    interface Task {
        void run() throws IOException;
    }

    /** @param onFailure called if a task or the source fails */
    SourceReader(SnapshotSource source, Executor executor, Consumer<IOException> onFailure) {
        this.source = new GuardedSource(source);
        this.executor = executor;
        this.tasks = new LimitedExecutor(executor, 1);
        this.onFailure = onFailure;
        try {
            size = Math.max(0, this.source.size());
        } catch (IOException e) {
            sizeFailure = e;
        }
    }

    long size() {
        return size;
    }

    void cancelWith(Runnable cancel) {
        try {
            source.cancelWith(cancel);
        } catch (IOException e) {
            onFailure.accept(e);
        }
    }

    /** Runs a task after all earlier ones. The task may block. */
    void execute(Task task) {
        tasks.execute(() -> {
            try {
                task.run();
            } catch (IOException e) {
                onFailure.accept(e);
            } catch (Throwable e) {
                onFailure.accept(new IOException("cannot read snapshot data: " + Failures.brief(e), e));
            }
        });
    }

    /** Fills a buffer, which must not extend beyond the end of the data. Call only from a task. */
    void readFully(long position, ByteBuffer target) throws IOException {
        long end = position + target.remaining();
        while (target.hasRemaining()) {
            long next = end - target.remaining();
            if (read(next, target) <= 0) {
                throw new EOFException("snapshot data is truncated: expected " + size + " bytes, read " + next);
            }
        }
        if (end == size && read(end, ByteBuffer.allocate(1)) > 0) {
            throw new IOException("snapshot data exceeds its declared size of " + size + " bytes");
        }
    }

    /** Reads all of the data into memory. Call only from a task. */
    ByteString readAll() throws IOException {
        ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(size));
        long position = 0;
        for (ByteBuffer piece : Buffers.split(all)) {
            readFully(position, piece);
            position += piece.limit();
        }
        return UnsafeByteOperations.unsafeWrap(all.array());
    }

    private int read(long position, ByteBuffer target) throws IOException {
        if (sizeFailure != null) {
            throw sizeFailure;
        }
        if (isClosed) {
            throw new IOException("the snapshot source has been closed");
        }
        return source.read(position, target);
    }

    /** Closes the source, which should unblock a pending read. Runs {@code then} once that read has returned. */
    void close(Runnable then) {
        isClosed = true;
        executor.execute(() -> {
            source.close();
            tasks.execute(then);
        });
    }
}
