package dev.rafthttp.internal.snapshot.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A claim on a file of the {@link StagingDirectory}: the exclusive right to write or delete it, from the grant until
 * {@link #close}. Every kind of transfer writes through this class, which reserves the space before each write, and
 * reports a full disk as a {@link RejectedException}. The file is append-only, so its length is the offset at which an
 * upload resumes, even after a crash.
 *
 * <p>One thread writes at a time. Any thread may read, sync, evict or close the file. Methods block unless noted
 * otherwise.
 */
final class StagedFile {
    private static final Logger LOG = LoggerFactory.getLogger(StagedFile.class);

    private enum State {
        /** The file is unused, or still being written. */
        EVICTABLE,
        /** The file is complete, or a transfer has taken it over from this placeholder. */
        PROTECTED,
        EVICTED
    }

    private final StagingDirectory directory;
    private final Path path;
    private final boolean isPlaceholder;
    private final CompletionStage<?> granted;
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final AtomicReference<State> state = new AtomicReference<>(State.EVICTABLE);

    /** Held while the file is closed, so that a second call returns only when the space is free. */
    private final Object closeLock = new Object();

    private volatile boolean isClosing;
    private volatile boolean isUnsized;
    private volatile @Nullable FileChannel channel;

    /** Whether a background sync has been submitted, but has not started. */
    private final AtomicBoolean isSyncPending = new AtomicBoolean();

    /** Kept because the operating system reports a failed writeback only once. */
    @GuardedBy("this") private @Nullable IOException syncFailure;

    // Accessed only by the writing thread.
    private long length;
    private long syncedLength;
    private long expectedBytes;

    /** The bytes that may be written before the free space is checked again. */
    private long allowance;

    /** @param isPlaceholder whether the claim belongs to no transfer, and only stands for an unused file */
    StagedFile(StagingDirectory directory, Path path, CompletionStage<?> granted, boolean isPlaceholder) {
        this.directory = directory;
        this.path = path;
        this.granted = granted;
        this.isPlaceholder = isPlaceholder;
    }

    Path path() {
        return path;
    }

    boolean isPlaceholder() {
        return isPlaceholder;
    }

    CompletionStage<?> granted() {
        return granted;
    }

    CompletableFuture<Void> released() {
        return released;
    }

    long length() {
        return length;
    }

    /** Opens the file for appending. If that creates it, only its owner can read it. */
    void open() throws IOException {
        explaining(() -> {
            SafeFiles.createDirectories(path.toAbsolutePath().resolveSibling(""));
            channel = SafeFiles.openPrivate(
                    path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            length = channel().size();
            channel().position(length);
        });
    }

    /** Implements {@link StagedSnapshot#create}. */
    void create(long expectedBytes) throws IOException {
        this.expectedBytes = expectedBytes;
        explaining(() -> allowance = directory.reserve(this, expectedBytes, 0));
        open();
        isUnsized = expectedBytes == 0;
    }

    /** Reserves the space that the open file still needs to reach a length. */
    void reserveUpTo(long finalLength) throws IOException {
        explaining(() -> directory.reserve(this, Math.max(0, finalLength - length), 0));
    }

    /** Appends the bytes without consuming them. Writes nothing if they do not fit. */
    void append(ByteBuffer bytes) throws IOException {
        int count = bytes.remaining();
        explaining(() -> {
            if (count > allowance) {
                // The spare space is proportional to the size, so that small snapshots do not reserve the whole quota.
                long spareBytes = isUnsized ? Math.min(length / 4, StagingDirectory.STRIDE_BYTES) : 0;
                allowance = directory.reserve(this, Math.max(count, expectedBytes - length), spareBytes);
            }
            allowance -= count;
            for (ByteBuffer piece : Buffers.split(bytes)) {
                while (piece.hasRemaining()) {
                    length += channel().write(piece);
                }
            }
        });
        directory.consume(this, count);
    }

    /** Fills a buffer with the bytes at a position, and returns it ready for reading. */
    ByteBuffer readFully(long position, ByteBuffer target) throws IOException {
        long next = position;
        for (ByteBuffer piece : Buffers.split(target)) {
            while (piece.hasRemaining()) {
                int read = channel().read(piece, next);
                if (read < 0) {
                    throw new EOFException(
                            "upload file is truncated: EOF at offset " + next + " (expected " + length + " bytes)");
                }
                next += read;
            }
        }
        return target;
    }

    FileChannel channel() {
        return Objects.requireNonNull(channel);
    }

    /** Opens the complete file again, for reading. */
    void reopen() throws IOException {
        channel = FileChannel.open(path);
    }

    /** Returns whether a stride has been written since the last background sync began. Does not block. */
    boolean isSyncDue() {
        return length - syncedLength >= StagingDirectory.STRIDE_BYTES;
    }

    /** Syncs while more data arrives, so that the final sync has little left to write. Does not block. */
    CompletionStage<Void> syncInBackground(Executor executor) {
        syncedLength = length;
        isSyncPending.set(true);
        CompletableFuture<Void> synced = new CompletableFuture<>();
        executor.execute(() -> {
            try {
                finishBackgroundSync();
                synced.complete(null);
            } catch (Throwable e) {
                synced.completeExceptionally(e);
            }
        });
        return synced;
    }

    /** Waits for the background sync, or runs it if it has not started, so that a busy executor cannot stall the caller. */
    synchronized void finishBackgroundSync() throws IOException {
        if (isSyncPending.getAndSet(false) || syncFailure != null) {
            sync();
        }
    }

    /** Flushes the file to disk. After one failure, all later calls fail too. */
    synchronized void sync() throws IOException {
        if (syncFailure != null) {
            throw syncFailure;
        }
        try {
            channel().force(true);
        } catch (IOException e) {
            syncFailure = explain(e);
            throw syncFailure;
        }
    }

    /** Durably renames the synced file and truncates it. The old name remains claimed until {@link #close}. */
    void moveTo(Path target, long newLength) throws IOException {
        explaining(() -> {
            SafeFiles.rename(path, target);
            channel().truncate(newLength);
            sync();
            channel().close();
        });
    }

    /** Protects the data from eviction, and releases the unused part of the reservation. Does not block. */
    void complete() throws RejectedException {
        if (!protect()) {
            throw evicted();
        }
        releaseReservation();
    }

    /** Releases the reserved space that will never be written. Does not block. */
    void releaseReservation() {
        directory.consume(this, Long.MAX_VALUE);
    }

    /** Gives up a placeholder's file to a transfer. Returns false for any other claim, or after an eviction. */
    boolean takeOver() {
        return isPlaceholder && protect();
    }

    private boolean protect() {
        return state.compareAndExchange(State.EVICTABLE, State.PROTECTED) != State.EVICTED;
    }

    /** Returns whether the file is incomplete and its final size is unknown. Does not block. */
    boolean isGrowingUnsized() {
        return isUnsized && state.get() != State.PROTECTED;
    }

    /** Deletes the file to make room, unless it is protected. The next call of its writer, if any, fails. */
    void evict() {
        if (state.compareAndExchange(State.EVICTABLE, State.EVICTED) != State.PROTECTED) {
            close(true);
        }
    }

    /** Announces that {@link #close} will follow as soon as the disk allows. Does not block. */
    void beginClosing() {
        isClosing = true;
    }

    boolean isClosing() {
        return isClosing || state.get() == State.EVICTED;
    }

    /**
     * Closes the file and releases the claim, which must have been granted. Idempotent.
     *
     * @param deletes whether to delete the file even if it has content
     */
    void close(boolean deletes) {
        beginClosing();
        synchronized (closeLock) {
            if (released.isDone()) {
                return;
            }
            boolean isKept = false;
            FileChannel open = channel;
            try (open) {
                isKept = !deletes && Files.exists(path) && Files.size(path) > 0;
                if (!isKept) {
                    Files.deleteIfExists(path);
                }
            } catch (IOException | RuntimeException e) {
                // The next listing of the directory finds the file again.
                LOG.warn("cannot clean up {}: {}", path, Failures.brief(e));
            } finally {
                directory.release(this, isKept);
                released.complete(null);
            }
        }
    }

    private void explaining(DiskWork work) throws IOException {
        try {
            work.run();
        } catch (IOException e) {
            throw explain(e);
        }
    }

    /** Returns a rejection for lack of space if that caused a storage failure, and otherwise the failure itself. */
    IOException explain(IOException failure) {
        if (state.get() == State.EVICTED) {
            return evicted();
        }
        // WIRE: use etcd's text for a full disk. A sender recognizes it even in a response whose status is not 507.
        return SafeFiles.isOutOfSpace(failure, path)
                ? RejectedException.explained(
                        RejectionReason.INSUFFICIENT_STORAGE,
                        "no space left on device (" + Failures.brief(failure) + ")")
                : failure;
    }

    private static RejectedException evicted() {
        return RejectedException.explained(
                RejectionReason.INSUFFICIENT_STORAGE,
                "not enough disk space or quota: an older snapshot of unknown size needed the space");
    }
}
