package dev.rafthttp.internal.node;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.util.concurrent.CompletionStage;

/**
 * The complete, verified data of a received snapshot. The node either reads it or has it stored. The file is deleted
 * when the stage from {@link RaftNode#processSnapshot} completes.
 */
public interface SnapshotFile {
    /** Returns whether the file holds the message's {@code snapshot.data} field. */
    boolean isInline();

    /**
     * Opens the data. The actions passed to its {@code cancelWith} run if the sender disconnects, and should fail the
     * node's stage.
     */
    SnapshotSource open() throws IOException;

    /** Passes the file to the {@link SnapshotReceiver}, which calls {@code raft} once it has stored the data. */
    CompletionStage<Void> store(RaftCallback raft) throws IOException;
}
