package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.node.SnapshotFile;
import dev.rafthttp.internal.peer.receive.PostReceiver;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * A temporary file in the {@link StagingDirectory} that holds the data of a snapshot in transit: a received one until
 * the node has responded, or one that a sidecar is sending. One thread writes the data, and any thread may then read,
 * abandon or discard it. Methods block unless noted otherwise.
 */
public final class StagedSnapshot {
    private static final int BUFFER_BYTES = 128 << 10;

    private final StagingDirectory directory;
    private final SnapshotReceiver receiver;
    private final StagedFile file;
    private final CompletableFuture<Void> abandoned = new CompletableFuture<>();

    StagedSnapshot(StagingDirectory directory, SnapshotReceiver receiver, StagedFile file) {
        this.directory = directory;
        this.receiver = receiver;
        this.file = file;
    }

    Path file() {
        return file.path();
    }

    /**
     * Creates the file, and reserves its space.
     *
     * @param expectedBytes the final size, unsigned, or 0 if it is unknown
     * @throws RejectedException if that size does not fit
     */
    public void create(long expectedBytes) throws IOException {
        file.create(expectedBytes);
    }

    /** Appends to the {@linkplain #create created} file, within the directory's limit. */
    public void append(ByteBuffer bytes) throws IOException {
        file.append(bytes);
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
        for (int count = data.read(buffer); count >= 0; count = data.read(buffer)) {
            append(ByteBuffer.wrap(buffer, 0, count));
            if (file.isSyncDue()) {
                file.finishBackgroundSync();
                file.syncInBackground(background);
            }
        }
        file.complete();
        file.finishBackgroundSync();
        file.sync();
        file.channel().close();
    }

    /**
     * Returns the complete data, which can be read until {@link #discard}. Closing the source has no effect. Every
     * action passed to its {@code cancelWith} runs when the snapshot is {@linkplain #abandon abandoned}.
     */
    public SnapshotSource source() throws IOException {
        file.complete();
        return source(() -> {});
    }

    private SnapshotSource source(Runnable onClose) throws IOException {
        FileChannel data = file.channel();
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
                file.reopen();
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
            return CompletableFuture.failedStage(RejectedException.notSaved(file.explain(e)));
        } catch (Throwable e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /**
     * Passes the complete file to the receiver. Call {@link #discard} when the stage completes.
     *
     * @param raft called by the receiver once it has stored the data. Its node may have detached by then
     */
    public CompletionStage<Void> passToReceiver(Envelope snapshot, RaftCallback raft) throws IOException {
        // Copy the stage, because its methods are the application's code too.
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        Interrupts.callUserCode(() -> Objects.requireNonNull(
                        receiver.receive(snapshot, file(), stored -> process(raft, stored)),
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

    /** Announces that {@link #discard} will follow, so that an upload may wait for the space. Does not block. */
    void beginDiscarding() {
        file.beginClosing();
    }

    /** Deletes the file, unless the receiver has moved it. Idempotent. */
    public void discard() {
        file.close(true);
    }
}
