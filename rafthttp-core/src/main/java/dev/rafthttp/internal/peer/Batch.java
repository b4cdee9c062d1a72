package dev.rafthttp.internal.peer;

import java.nio.ByteBuffer;

/**
 * One finite post of a stream that does not pass as a single request; docs/reference/protocol.md, "Batches".
 *
 * @param offset how many bytes of the stream came before it
 * @param body the next bytes of the stream, which need not end with a frame. Belongs to whoever gets the batch
 */
public record Batch(long offset, Position position, ByteBuffer body) {

    /** Where a batch stands in its stream. */
    public enum Position {
        /** Opens the stream. */
        FIRST,
        MIDDLE,
        /** Ends it properly. */
        LAST
    }

    /**
     * The receiver has the batch.
     *
     * @param isConsumed false if Raft applies backpressure. The sender then asks again, with an empty batch
     */
    public record Response(Acknowledgement acknowledgement, boolean isConsumed) {}
}
