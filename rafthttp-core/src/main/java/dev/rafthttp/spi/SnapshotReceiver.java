package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Takes the snapshots that peers send with data; the role of etcd's {@code snap.Snapshotter}. {@link FileSnapshotStore}
 * is the usual one.
 *
 * <p>However a snapshot arrives, the transport first writes its data to a file in {@link #directory}, and then calls
 * {@link #receive}. So resuming, checksums and disk limits hold for every receiver.
 *
 * <p>Called by several of the transport's threads at a time, without a lock. Every method may block.
 */
public interface SnapshotReceiver {
    /**
     * Where the transport keeps the data that is arriving, in files named {@code upload-*}. It must exist, always be
     * the same, and belong to one transport.
     */
    Path directory();

    /**
     * Takes one snapshot: normally stores the data durably, and then gives the message to Raft.
     *
     * @param snapshot the MsgSnap, with its sender and group. Two groups may use the same term and index
     * @param data a file in {@link #directory} that is complete, verified and synced. This method may move it;
     *     otherwise it is deleted when the stage completes
     * @param raft passes a message to the transport's {@link RaftCallback}. It does not throw, but returns a failed
     *     stage
     * @return normally the result of {@code raft}. The sender reports success or failure when it completes. A {@link
     *     RemovedMemberException} reaches the sender as its removal from the cluster
     * @throws IOException if the data was not stored. The sender gets the exception's message
     */
    CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException;

    /**
     * How many more bytes the transport may write to the directory; 0 or more. Default: as many as leave 5% of the disk
     * free, at most 1 GiB, because Raft's log may need them.
     */
    default long freeBytes() throws IOException {
        FileStore disk = Files.getFileStore(directory());
        long reserve = Math.min(disk.getTotalSpace() / 20, 1 << 30);
        return Math.max(0, disk.getUsableSpace() - reserve);
    }

    /**
     * Called before a snapshot is rejected for lack of space. A receiver may delete stored data, but should do so only
     * if that frees enough. Default: does nothing.
     *
     * @param neededBytes what {@link #freeBytes} must return for the snapshot to continue
     */
    default void reclaimSpace(long neededBytes) throws IOException {}

    /**
     * Called before a snapshot's data is accepted. Default: admits all.
     *
     * @param partialBytes how many bytes of it an earlier attempt has left in the directory
     * @throws IOException to reject the snapshot. The sender gets the exception's message
     */
    default void admit(MemberId sender, long partialBytes) throws IOException {}
}
