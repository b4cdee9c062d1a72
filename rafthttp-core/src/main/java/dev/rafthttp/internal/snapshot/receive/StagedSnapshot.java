package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.node.SnapshotFile;
import dev.rafthttp.internal.peer.receive.PostReceiver;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.receive.FileClaims.Claim;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A temporary file in the {@link StagingDirectory} that holds the data of a snapshot in transit: a received one until
 * the node has responded, or one that a sidecar is sending. One thread writes the data, and any thread may then read,
 * abandon or discard it. Methods block unless noted otherwise.
 */
public final class StagedSnapshot {
    private static final Logger LOG = LoggerFactory.getLogger(StagedSnapshot.class);
    private static final int BUFFER_BYTES = 128 << 10;

    private final StagingDirectory directory;
    private final SnapshotReceiver receiver;
    private final Claim claim;
    private final Path file;
    private final CompletableFuture<Void> abandoned = new CompletableFuture<>();
    private volatile @Nullable FileChannel channel;

    /** Whether an older snapshot may still take this one's space, or has done so. */
    private final AtomicReference<State> state = new AtomicReference<>(State.WRITING);

    private enum State {
        WRITING,
        COMPLETE,
        EVICTED
    }

    // Accessed only by the writing thread.
    private long expectedBytes;
    private long size;
    private long allowance;

    StagedSnapshot(StagingDirectory directory, SnapshotReceiver receiver, Claim claim) {
        this.directory = directory;
        this.receiver = receiver;
        this.claim = claim;
        file = claim.file();
    }

    Path file() {
        return file;
    }

    /**
     * Creates the file, and reserves its space.
     *
     * @param expectedBytes the final size, unsigned, or 0 if it is unknown
     * @throws RejectedException if that size does not fit
     */
    public void create(long expectedBytes) throws IOException {
        this.expectedBytes = expectedBytes;
        try {
            allowance = directory.reserve(claim, expectedBytes);
            channel = StagingDirectory.open(file);
        } catch (IOException e) {
            throw explain(e);
        }
        if (expectedBytes == 0) {
            directory.addUnsized(this);
        }
    }

    /** Appends to the {@linkplain #create created} file, within the directory's limit. */
    public void append(ByteBuffer bytes) throws IOException {
        int count = bytes.remaining();
        try {
            if (count > allowance) {
                // The spare space is proportional to the size, so that small snapshots do not reserve the whole quota.
                allowance = expectedBytes == 0
                        ? directory.reserveUnsized(
                                this, claim, count, Math.min(size / 4, StagingDirectory.STRIDE_BYTES))
                        : directory.reserve(claim, Math.max(count, expectedBytes - size));
            }
            allowance -= count;
            for (ByteBuffer piece : Buffers.split(bytes)) {
                while (piece.hasRemaining()) {
                    size += channel().write(piece);
                }
            }
        } catch (IOException e) {
            throw explain(e);
        }
        directory.consume(claim, count);
    }

    /** Deletes the file to make room for an older snapshot, unless it is complete. The writer's next call fails. */
    void evict() {
        if (state.compareAndExchange(State.WRITING, State.EVICTED) != State.COMPLETE) {
            discard();
        }
        directory.removeUnsized(this);
    }

    /** Protects the data from eviction, and returns the unused part of the reservation. */
    private void complete() throws RejectedException {
        if (state.compareAndExchange(State.WRITING, State.COMPLETE) == State.EVICTED) {
            throw evicted();
        }
        directory.removeUnsized(this);
        directory.consume(claim, Long.MAX_VALUE);
    }

    private static RejectedException evicted() {
        return RejectedException.explained(
                RejectionReason.INSUFFICIENT_STORAGE,
                "not enough disk space or quota: an older snapshot of unknown size needed the space");
    }

    private IOException explain(IOException failure) {
        return state.get() == State.EVICTED ? evicted() : StagingDirectory.explain(failure, file);
    }

    private FileChannel channel() {
        return Objects.requireNonNull(channel);
    }

    /**
     * {@linkplain #create Creates} the file, writes the data to it, and syncs it.
     *
     * @param background syncs each stride while the next one arrives. The writer stays at most one stride ahead, because
     *     the sender would time out during a long final sync
     */
    public void write(InputStream data, long expectedBytes, Executor background) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        create(expectedBytes);
        try (FileChannel out = channel()) {
            FutureTask<?> sync = new FutureTask<>(() -> true);
            long synced = 0;
            for (int count = data.read(buffer); count >= 0; count = data.read(buffer)) {
                append(ByteBuffer.wrap(buffer, 0, count));
                if (size - synced >= StagingDirectory.STRIDE_BYTES) {
                    finish(sync);
                    synced = size;
                    sync = new FutureTask<>(() -> {
                        out.force(false);
                        return true;
                    });
                    background.execute(sync);
                }
            }
            complete();
            // The operating system reports a failed writeback only once, so the last sync cannot replace this one.
            finish(sync);
            finish(new FutureTask<>(() -> {
                out.force(true);
                return true;
            }));
        }
    }

    /** Waits for a sync, or runs it if it has not started, so that a busy executor cannot stall the writer. */
    private void finish(FutureTask<?> sync) throws IOException {
        sync.run();
        try {
            sync.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? explain(failure) : new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while syncing the snapshot");
        }
    }

    /**
     * Returns the complete data, which can be read until {@link #discard}. Closing the source has no effect. Every
     * action passed to its {@code cancelWith} runs when the snapshot is {@linkplain #abandon abandoned}.
     */
    public SnapshotSource source() throws IOException {
        complete();
        return source(() -> {});
    }

    private SnapshotSource source(Runnable onClose) throws IOException {
        FileChannel data = channel();
        long bytes = data.size();
        directory.stored(bytes);
        return new SnapshotSource() {
            @Override
            public long size() {
                return bytes;
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                return data.read(target, position);
            }

            @Override
            public void cancelWith(Runnable cancel) {
                abandoned.thenRun(cancel);
            }

            @Override
            public void close() {
                onClose.run();
            }
        };
    }

    /** Cancels the work of the data's readers, because the snapshot's sender has disconnected. Does not block. */
    public void abandon() {
        abandoned.complete(null);
    }

    /** Passes the complete file to the node. Never throws. Call {@link #discard} when the stage completes. */
    public CompletionStage<Void> deliver(PostReceiver posts, Attachment attachment, Envelope snapshot, boolean inline) {
        SnapshotFile complete = new SnapshotFile() {
            @Override
            public boolean isInline() {
                return inline;
            }

            @Override
            public SnapshotSource open() throws IOException {
                channel = FileChannel.open(file);
                return source(StagedSnapshot.this::discard);
            }

            @Override
            public CompletionStage<Void> store(RaftCallback raft) throws IOException {
                return passToReceiver(snapshot, stored -> {
                    // The node may have detached while the receiver was storing the data.
                    posts.requireNode(attachment, stored);
                    return raft.process(stored);
                });
            }
        };
        try {
            return posts.requireNode(attachment, snapshot).processSnapshot(snapshot, complete);
        } catch (IOException e) {
            return CompletableFuture.failedStage(RejectedException.notSaved(explain(e)));
        } catch (Throwable e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /**
     * Passes the complete file to the receiver. Call {@link #discard} when the stage completes.
     *
     * @param raft gets the message from the receiver, possibly after its node has detached
     */
    public CompletionStage<Void> passToReceiver(Envelope snapshot, RaftCallback raft) throws IOException {
        // Copy the stage, because its methods are the application's code too.
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        Interrupts.callUserCode(() -> Objects.requireNonNull(
                        receiver.receive(snapshot, file, stored -> process(raft, stored)),
                        "SnapshotReceiver.receive returned null")
                .whenComplete((done, failure) -> Stages.complete(outcome, failure)));
        return outcome;
    }

    private static CompletionStage<Void> process(RaftCallback raft, Envelope snapshot) {
        try {
            return Interrupts.callUserCode(() -> raft.process(snapshot));
        } catch (Throwable e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /** Lets other transfers wait for the file's space until {@link #discard} has returned. Does not block. */
    void beginDiscarding() {
        directory.beginClosing(claim);
    }

    /** Deletes the file, unless the receiver has moved it. Idempotent. */
    public void discard() {
        beginDiscarding();
        // A second call must not release the claim while the first one is still deleting.
        synchronized (claim) {
            FileChannel open = channel;
            Closeable release = () -> directory.release(claim);
            try (release;
                    open) {
                Files.deleteIfExists(file);
            } catch (IOException e) {
                LOG.warn("cannot delete {}: {}", file, Failures.brief(e));
            }
        }
        directory.removeUnsized(this);
    }
}
