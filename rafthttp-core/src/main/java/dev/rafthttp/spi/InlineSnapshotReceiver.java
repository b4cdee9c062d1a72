package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/** A snapshot receiver that also accepts what {@link RaftTransport#sendInlineSnapshot} sends. */
public interface InlineSnapshotReceiver extends SnapshotReceiver {
    /**
     * Delivers a MsgSnap to Raft with the contents of a file as its {@code snapshot.data}. May block.
     *
     * @param snapshot the validated message, without its data
     * @param data a complete, verified file, which is deleted when the stage completes
     * @return completes when Raft has the message. The sender then reports success or failure
     * @throws IOException if the file cannot be read
     */
    CompletionStage<Void> receiveInline(Envelope snapshot, Path data) throws IOException;
}
