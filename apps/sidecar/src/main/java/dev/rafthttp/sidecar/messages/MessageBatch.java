package dev.rafthttp.sidecar.messages;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Messages that are written to a reader together, in the format that it asked for. Belongs to the owner of the reader's
 * token. The owner adds messages until the batch is full, then takes and writes pieces until there are none left, and
 * then clears it.
 */
interface MessageBatch extends NodeInbox.Batch {
    /** The next piece to write; null if there is no more. */
    @Nullable ByteBuffer next();

    /** Empties the batch. To be called only when no piece is being written. */
    void clear();

    /** Starts encoding a snapshot in the same format. May block. */
    SnapshotEncoder encode(ReceivedSnapshot snapshot) throws IOException;
}
