package dev.rafthttp.spi;

import dev.rafthttp.ClusterMismatchException;
import dev.rafthttp.Envelope;
import dev.rafthttp.IncompatibleVersionException;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/**
 * Takes the snapshots that peers send with their data. Normally it stores the snapshot data and gives the message to
 * Raft.
 */
@FunctionalInterface
public interface SnapshotReceiver {
    /**
     * Refuses all snapshots. The sender gets the same response as for a full disk, so an etcd member reports it and tries
     * again.
     */
    SnapshotReceiver NONE = (snapshot, data) -> {
        throw new SnapshotStoreException(new IOException("snapshots are not stored here"));
    };

    /**
     * Takes one snapshot. When this method returns, the snapshot data must be durable. When the stage is completed, Raft
     * must have taken the message. Then the peer is told that the snapshot was taken. If a part of the snapshot data was not
     * read, the snapshot fails.
     *
     * <p>This method may block its thread while it reads and stores the snapshot data, but not while Raft takes the message.
     * It is called by several threads at the same time. As long as it does not read, the sender gets backpressure. Reading
     * throws if the connection is lost or silent, or if the snapshot data ends too early.
     *
     * @param snapshot the MsgSnap
     * @param data the snapshot data. To be read before this method returns, by one thread at a time
     * @return normally the result of {@link RaftCallback#process}; {@link RaftCallback#TAKEN} if Raft has taken the
     *     message. A stage that is completed exceptionally has the same effect as an exception that is thrown
     * @throws SnapshotStoreException if the snapshot data was not stored. The peer is told so, with status 500
     * @throws RemovedMemberException to tell the peer, with 403, that it has been removed. With
     *     {@link ClusterMismatchException} and {@link IncompatibleVersionException} the response is 412. A relay passes
     *     refusals on in this way. These may also be the cause of a CompletionException or ExecutionException
     * @throws Exception if Raft did not take the message. The peer is told so, with status 500
     */
    CompletionStage<Void> receive(Message snapshot, InputStream data) throws Exception;

    /**
     * Takes one snapshot that came as a resumable upload, as {@link #receive(Message, InputStream)} does. Calls that method unless it
     * is overridden. It may block for as long as it needs: the sender is told meanwhile that the receiver is at work.
     *
     * @param data a file that is complete, verified and synced. This method may move it; otherwise it is deleted when the stage is
     *     completed
     */
    default CompletionStage<Void> receive(Message snapshot, Path data) throws Exception {
        try (InputStream in = Files.newInputStream(data)) {
            return receive(snapshot, in);
        }
    }

    /**
     * Takes one snapshot of a group, as {@link #receive(Message, Path)} does. These always come as uploads, and only if the transport's
     * callback is a {@link RaftCallback}. Two groups may have snapshots of the same term and index.
     *
     * @throws SnapshotStoreException unless it is overridden
     */
    default CompletionStage<Void> receive(Envelope snapshot, Path data) throws Exception {
        throw new SnapshotStoreException(new IOException("the snapshots of groups are not stored here"));
    }

    /**
     * A receiver that stores the snapshot data and then gives the message to Raft, as etcd does. No other member can replace a
     * stored file, except for the leader of a later term.
     *
     * @param callback takes the message after the snapshot data has been stored
     */
    static SnapshotReceiver storing(SnapshotStore store, RaftCallback callback) {
        return new StoringReceiver(store, callback);
    }
}
