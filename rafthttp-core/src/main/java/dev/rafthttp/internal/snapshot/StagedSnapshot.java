package dev.rafthttp.internal.snapshot;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.config.SnapshotFileCallback;
import dev.rafthttp.internal.peer.Inbox;
import dev.rafthttp.internal.peer.LocalNode.Recipient;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A temporary file that holds snapshot data until it is passed to the {@link SnapshotReceiver}. Used for both resumable
 * uploads and etcd's single-request transfers. Not thread-safe; all methods block.
 */
public final class StagedSnapshot {
    private static final Logger LOG = LoggerFactory.getLogger(StagedSnapshot.class);
    private static final int BUFFER_BYTES = 64 << 10;

    private final StagingDirectory directory;
    private final SnapshotReceiver receiver;
    private final Path file;

    StagedSnapshot(StagingDirectory directory, SnapshotReceiver receiver) {
        this.directory = directory;
        this.receiver = receiver;
        file = directory.newTemporary();
    }

    Path file() {
        return file;
    }

    /** Writes the data to the file, within the receiver's limits, and syncs it. */
    public void write(InputStream data) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        long allowance = 0;
        SafeFiles.createDirectories(receiver.directory());
        try (FileChannel out = StagingDirectory.open(file)) {
            for (int count = data.read(buffer); count >= 0; count = data.read(buffer)) {
                if (count > allowance) {
                    // Sync periodically, because the sender would time out during a long final sync.
                    out.force(false);
                    allowance = directory.reserve(count);
                }
                allowance -= count;
                for (ByteBuffer piece = ByteBuffer.wrap(buffer, 0, count); piece.hasRemaining(); ) {
                    out.write(piece);
                }
            }
            out.force(true);
        }
    }

    /** Passes the complete file to the receiver. Never throws. Call {@link #discard} when the stage completes. */
    public CompletionStage<Void> deliver(Inbox inbox, Recipient recipient, Envelope snapshot, boolean inline) {
        try {
            if (inbox.requireNode(recipient, snapshot) instanceof SnapshotFileCallback node) {
                return node.processFile(snapshot, file, inline);
            }
            return Objects.requireNonNull(
                    receiver.receive(snapshot, file, stored -> process(inbox, recipient, stored)),
                    "SnapshotReceiver.receive returned null");
        } catch (IOException e) {
            return CompletableFuture.failedStage(SnapshotRejectedException.notSaved(e));
        } catch (RuntimeException | Error e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /** Passes the message to Raft. The node may have detached while the receiver was storing the data. */
    private static CompletionStage<Void> process(Inbox inbox, Recipient recipient, Envelope snapshot) {
        try {
            return inbox.requireNode(recipient, snapshot).processSnapshot(snapshot);
        } catch (Exception | Error e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /** Deletes the file, unless the receiver has moved it. */
    public void discard() {
        directory.release(file);
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("cannot delete {}: {}", file, Failures.brief(e));
        }
    }
}
