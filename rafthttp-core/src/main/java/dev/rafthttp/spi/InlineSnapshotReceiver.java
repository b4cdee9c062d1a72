package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/** A snapshot receiver that also accepts snapshots from {@link RaftTransport#sendInlineSnapshot}. */
public interface InlineSnapshotReceiver extends SnapshotReceiver {
    /**
     * Passes a MsgSnap to Raft with a file's contents as its {@code snapshot.data}. May block.
     *
     * @param snapshot the validated message, without its data
     * @param data a complete, verified file, which is deleted when the stage completes
     * @return a stage that completes when Raft accepts the message. Its result is reported to the sender
     * @throws IOException if the file cannot be read
     */
    CompletionStage<Void> receiveInline(Envelope snapshot, Path data) throws IOException;
}
