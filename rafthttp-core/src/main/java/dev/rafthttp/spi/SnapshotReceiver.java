package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Receives streamed snapshot data, like etcd's {@code snap.Snapshotter}. {@link FileSnapshotStore} is the
 * standard implementation.
 *
 * <p>The transport always writes the data to a file in {@link #directory} before it calls {@link #receive}, so
 * resuming, checksums and disk limits work for every receiver.
 *
 * <p>Methods are called concurrently on the transport's threads, without a lock, and may block. An exception
 * fails only the snapshot that is being received.
 */
public interface SnapshotReceiver {
    /**
     * Returns the directory for incoming data, where the transport creates files named {@code upload-*}. The directory
     * is created when it is first needed. It must not change, and must not be shared between transports.
     */
    Path directory();

    /**
     * Receives a snapshot. Implementations usually store the data durably and then call {@code raft}.
     *
     * @param snapshot the MsgSnap with its sender and group. Different groups may use the same term and index
     * @param data a complete, verified and synced file in {@link #directory}. Unless this method moves the file, it is
     *     deleted when the stage completes
     * @param raft passes a message to {@link RaftCallback#processSnapshot}. Returns a failed stage instead of throwing
     * @return a stage whose result is reported to the sender, usually the one from {@code raft}. A {@link
     *     RemovedMemberException} informs the sender that it was removed from the cluster
     * @throws IOException if the data cannot be stored. The exception's message is returned to the sender
     */
    CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException;

    /**
     * Returns the number of bytes that the transport may still write to the directory, at least 0. The default reserves
     * 5% of the disk, up to 1 GiB, for Raft's log. It returns {@link Long#MAX_VALUE} if the disk reports a size of 0.
     * The transport subtracts the space that running transfers have reserved.
     */
    default long freeBytes() throws IOException {
        return SafeFiles.spareBytes(Files.getFileStore(directory()));
    }
}
