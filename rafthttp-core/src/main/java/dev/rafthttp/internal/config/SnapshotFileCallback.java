package dev.rafthttp.internal.config;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/** A Raft node that reads snapshot files itself. The snapshot receiver then only provides the directory. */
public interface SnapshotFileCallback extends RaftCallback {
    /**
     * Processes a MsgSnap and its data. May block.
     *
     * @param data a complete, verified file, which is deleted when the stage completes
     * @param inline whether the file holds the message's {@code snapshot.data} field
     * @return a stage that completes when Raft accepts the snapshot. Its result is reported to the sender
     */
    CompletionStage<Void> processFile(Envelope snapshot, Path data, boolean inline) throws IOException;
}
