package dev.rafthttp.internal.snapshot.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.receive.FileClaims.Claim;
import java.io.Closeable;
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
 * Writes a claimed file of the {@link StagingDirectory}, for every kind of transfer. It reserves the space before each
 * write, and reports a full disk as a {@link RejectedException}. The file is append-only, so its length is the offset
 * at which an upload resumes, even after a crash.
 *
 * <p>One thread writes at a time. Any thread may read, sync, evict or close the file. Methods block unless noted
 * otherwise.
 */
final class StagedFile {
    private static final Logger LOG = LoggerFactory.getLogger(StagedFile.class);

    private enum State {
        WRITING,
        /** The file can no longer be evicted. */
        COMPLETE,
        EVICTED
    }

    private final StagingDirectory directory;
    private final Claim claim;
    private final AtomicReference<State> state = new AtomicReference<>(State.WRITING);
    private volatile @Nullable FileChannel channel;

    /** Whether a background sync has been submitted, but has not started. */
    private final AtomicBoolean isSyncPending = new AtomicBoolean();

    /** Kept because the operating system reports a failed writeback only once. */
    @GuardedBy("this") private @Nullable IOException syncFailure;

    // Accessed only by the writing thread.
    private long length;
    private long syncedLength;
    private long expectedBytes;
    private boolean isUnsized;

    /** The bytes that may be written before the free space is checked again. */
    private long allowance;

    StagedFile(StagingDirectory directory, Claim claim) {
        this.directory = directory;
        this.claim = claim;
    }

    Path path() {
        return claim.file();
    }

    Claim claim() {
        return claim;
    }

    long length() {
        return length;
    }

    /** Opens the file for appending. If that creates it, only its owner can read it. */
    void open() throws IOException {
        explaining(() -> {
            SafeFiles.createDirectories(path().toAbsolutePath().resolveSibling(""));
            channel = SafeFiles.openPrivate(
                    path(), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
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
        if (isUnsized) {
            directory.addUnsized(this);
        }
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
        claim.consume(count);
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
        channel = FileChannel.open(path());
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
            SafeFiles.rename(path(), target);
            channel().truncate(newLength);
            sync();
            channel().close();
        });
    }

    /** Protects the data from eviction, and releases the unused part of the reservation. Does not block. */
    void complete() throws RejectedException {
        if (state.compareAndExchange(State.WRITING, State.COMPLETE) == State.EVICTED) {
            throw evicted();
        }
        directory.removeUnsized(this);
        claim.releaseReservation();
    }

    /** Deletes the file to make room for an older snapshot, unless it is complete. The writer's next call fails. */
    void evict() {
        if (state.compareAndExchange(State.WRITING, State.EVICTED) != State.COMPLETE) {
            close(true);
        }
        directory.removeUnsized(this);
    }

    /**
     * Closes the file and releases its claim, which must have been granted. May be repeated only for a temporary file,
     * because the next upload reuses the name of a partial one.
     *
     * @param deletes whether to delete the file even if it has content
     */
    void close(boolean deletes) {
        claim.beginClosing();
        // A second call must not release the claim while the first one is still deleting.
        synchronized (claim) {
            FileChannel open = channel;
            Closeable release = () -> directory.release(claim);
            try (release;
                    open) {
                if (deletes || (Files.exists(path()) && Files.size(path()) == 0)) {
                    Files.deleteIfExists(path());
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn("cannot clean up {}: {}", path(), Failures.brief(e));
            }
        }
        directory.removeUnsized(this);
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
        return SafeFiles.isOutOfSpace(failure, path())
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
