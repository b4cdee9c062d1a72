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
 * Reads a {@link SnapshotSource} on the executor, one read at a time, and checks its size. So a transfer never blocks
 * on the user's code, and never has to handle its exceptions. Any thread.
 */
public final class SourceReader {
    private static final Logger LOG = LoggerFactory.getLogger(SourceReader.class);

    private final SnapshotSource source;
    private final Executor executor;

    // Set by the constructor. A failure is kept for the first read, so that it is reported like any other.
    private long size = SnapshotSource.UNKNOWN_SIZE;
    private @Nullable IOException sizeFailure;

    /** Belongs to the pending read, and between reads to the transfer. */
    private long position;

    // Guarded by this.
    private boolean isClosed;

    /** Completed unless a thread is within the source's {@code read}. */
    private CompletionStage<Void> reading = CompletableFuture.completedFuture(null);

    SourceReader(SnapshotSource source, Executor executor) {
        this.source = source;
        this.executor = executor;
        try {
            size = source.size();
        } catch (RuntimeException | Error e) {
            sizeFailure = new IOException("the size of the snapshot data cannot be read: " + Failures.brief(e), e);
        }
    }

    /** In bytes; negative if unknown. */
    long size() {
        return size;
    }

    /**
     * Reads at least one byte, or finds the end. After {@link #close}, it may never end.
     *
     * @param done gets the number of bytes, or -1 at the end
     * @param failed gets the reason if the data cannot be read, or does not have its size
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
                failed.accept(
                        hasReason ? e : new IOException("the snapshot data cannot be read: " + Failures.brief(e), e));
                return;
            } catch (RuntimeException | Error e) {
                failed.accept(new IOException("reading the snapshot data failed: " + Failures.brief(e), e));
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
            throw new EOFException("the snapshot data ended after " + position + " bytes instead of " + size);
        }
        if (size >= 0 && position > size) {
            throw new IOException("the snapshot data has at least " + position + " bytes instead of " + size);
        }
        return count;
    }

    boolean canRewind() {
        try {
            return source.canRewind();
        } catch (RuntimeException | Error e) {
            LOG.warn("SnapshotSource.canRewind threw an exception, so the data is not read again", e);
            return false;
        }
    }

    /** Goes back to the first byte. Not while a read is pending. */
    void rewind() {
        position = 0;
    }

    /** Closes the source, which should end a read that blocks. Runs a task when it is closed and no longer read. */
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

    /** A failure to close changes nothing about the snapshot. */
    static void close(SnapshotSource source) {
        try {
            source.close();
        } catch (IOException | RuntimeException | Error e) {
            LOG.debug("the data of a snapshot was not closed cleanly", e);
        }
    }
}
