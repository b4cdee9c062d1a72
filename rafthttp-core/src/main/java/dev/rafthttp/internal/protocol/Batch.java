package dev.rafthttp.internal.protocol;

import java.nio.ByteBuffer;

/**
 * A chunk of a stream, sent as one finite post. See "Batches" in docs/reference/protocol.md.
 *
 * @param offset the stream offset of the first byte
 * @param body the bytes, which need not end at a frame boundary. Ownership passes to the recipient
 */
public record Batch(long offset, Position position, ByteBuffer body) {

    /** The position of a batch in its stream. */
    public enum Position {
        /** Opens the stream. */
        FIRST,
        MIDDLE,
        /** Closes the stream gracefully. */
        LAST
    }

    /**
     * Confirms the receipt of a batch.
     *
     * @param isConsumed false if Raft applies backpressure. The sender then polls with empty batches
     */
    public record Response(Acknowledgement acknowledgement, boolean isConsumed) {}
}
