package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import java.io.IOException;

/**
 * Encodes messages in the format that a reader has requested. The caller adds messages, writes out the encoded buffers,
 * and then clears the batch. Not thread-safe.
 */
interface MessageBatch extends Pieces {
    void add(Envelope envelope);

    /** Empties the batch. Call this after all encoded buffers have been written. */
    void clear();

    /** Starts encoding a snapshot in the same format. Both this method and the returned encoder may block. */
    Pieces encode(ReceivedSnapshot snapshot) throws IOException;
}
