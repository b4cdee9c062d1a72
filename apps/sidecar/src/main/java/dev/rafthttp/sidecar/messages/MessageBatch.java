package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import java.io.IOException;

/**
 * Encodes messages in the format that a reader has requested. The caller adds messages, writes all pieces, and clears
 * the batch. Not thread-safe.
 */
interface MessageBatch extends Pieces {
    void add(Envelope envelope);

    /** Empties the batch. Call after all pieces have been written. */
    void clear();

    /** Starts encoding a snapshot in the same format. Both this method and the returned encoder may block. */
    Pieces encode(ReceivedSnapshot snapshot) throws IOException;
}
