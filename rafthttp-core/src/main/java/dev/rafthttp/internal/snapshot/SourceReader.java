package dev.rafthttp.internal.snapshot;

import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.util.Failures;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a {@link SnapshotSource} on the executor, one read at a time, and validates its size. This isolates transfers
 * from blocking and exceptions in user code. Thread-safe.
 */
public final class SourceReader {
    private static final Logger LOG = LoggerFactory.getLogger(SourceReader.class);

    private final SnapshotSource source;
    private final Executor executor;

    // The source's size in bytes, read once by the constructor. If the size cannot be determined because of an error,
    // the first read reports that error.
    private long size = SnapshotSource.UNKNOWN_SIZE;
    private @Nullable IOException sizeFailure;

    /** Accessed only by the pending read or, if there is none, by the transfer. */
    private long position;

    // Guarded by this.
    private boolean isClosed;

    /** Completes when the current call to the source's {@code read} method returns. */
    private CompletionStage<Void> reading = CompletableFuture.completedFuture(null);

    SourceReader(SnapshotSource source, Executor executor) {
        this.source = source;
        this.executor = executor;
        try {
            size = source.size();
        } catch (RuntimeException | Error e) {
            sizeFailure = new IOException("cannot read snapshot size: " + Failures.brief(e), e);
        }
    }

    /** Returns the size in bytes, or a negative number if it is unknown. */
    long size() {
        return size;
    }

    /**
     * Reads at least one byte, or detects the end of the data. The read may never complete after {@link #close}.
     *
     * @param done receives the byte count, or -1 at the end of the data
     * @param failed receives the error if the read fails or the data does not match its declared size
     */
    public void read(ByteBuffer target, IntConsumer done, Consumer<IOException> failed) {
        executor.execute(() -> {
            CompletableFuture<Void> current = new CompletableFuture<>();
            synchronized (this) {
                if (isClosed) {
                    return;
                }
                reading = current;
            }
            int count;
            try {
                count = readChecked(target);
                if (count == 0) {
                    source.demand(() -> read(target, done, failed));
                    return;
                }
            } catch (IOException e) {
                boolean hasReason = e.getMessage() != null && !(e instanceof FileSystemException);
                failed.accept(hasReason ? e : new IOException("cannot read snapshot data: " + Failures.brief(e), e));
                return;
            } catch (RuntimeException | Error e) {
                failed.accept(new IOException("cannot read snapshot data: " + Failures.brief(e), e));
                return;
            } finally {
                current.complete(null);
            }
            done.accept(count);
        });
    }

    private int readChecked(ByteBuffer target) throws IOException {
        if (sizeFailure != null) {
            throw sizeFailure;
        }
        int count = source.read(position, target);
        position += Math.max(0, count);
        if (count < 0 && position < size) {
            throw new EOFException("snapshot data is truncated: expected " + size + " bytes, read " + position);
        }
        if (size >= 0 && position > size) {
            throw new IOException(
                    "snapshot data exceeds its declared size of " + size + " bytes (read " + position + ")");
        }
        return count;
    }

    boolean canRewind() {
        try {
            return source.canRewind();
        } catch (RuntimeException | Error e) {
            LOG.warn("SnapshotSource.canRewind failed; assuming that the source cannot rewind", e);
            return false;
        }
    }

    /** Rewinds to the first byte. Must not be called while a read is pending. */
    void rewind() {
        position = 0;
    }

    /**
     * Closes the source, which should unblock a pending read. Runs {@code then} after the source has been closed and
     * any pending read has returned.
     */
    void close(Runnable then) {
        CompletionStage<Void> last;
        synchronized (this) {
            isClosed = true;
            last = reading;
        }
        executor.execute(() -> {
            close(source);
            last.thenRun(then);
        });
    }

    /** Closes a source quietly, because a failure does not affect the snapshot's outcome. */
    static void close(SnapshotSource source) {
        try {
            source.close();
        } catch (IOException | RuntimeException | Error e) {
            LOG.debug("failed to close snapshot source", e);
        }
    }
}
