package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;

/**
 * Incrementally decodes the frames of one inbound stream. The input may be split anywhere. Stateful, and confined to
 * the thread that reads the stream.
 */
public interface FrameDecoder extends AutoCloseable {

    /**
     * Decodes the input, and passes each message to the sink as soon as it is complete. Consumes all input unless a
     * sink method returns false. In that case, the caller must call this method again later with the remaining input,
     * or with an empty buffer if none remains.
     *
     * <p>The decoder keeps no reference to {@code in}. The decoder must not be used again after an exception.
     *
     * @throws dev.rafthttp.internal.error.FrameTooLargeException as soon as a length exceeds the limit, or before
     *     parsing a message that would need too much heap
     * @throws dev.rafthttp.internal.error.CorruptFrameException if the input is not a valid frame. The exception's
     *     offset points to the unknown frame type, or to the position where the protobuf parser stopped
     */
    void decode(ByteBuffer in, FrameSink out);

    /** Returns whether the consumed input ends with a complete frame. */
    boolean isAtFrameBoundary();

    /** Returns the number of bytes consumed. During a sink callback, this is the end of the current frame. */
    long offset();

    /** Releases buffers and native memory. May be called by any thread, even during {@link #decode}. */
    @Override
    default void close() {}

    /** Receives decoded frames. */
    interface FrameSink {
        /**
         * Receives a message.
         *
         * @param encodedBytes the frame size on the wire
         * @return false to pause decoding
         */
        boolean message(Message message, int encodedBytes);

        /**
         * Receives a message that belongs to a group. Called only by {@link GroupDecoder}, in place of {@link
         * #message}.
         *
         * @param encodedBytes the frame size without the group prefix; 0 for a repeated heartbeat
         */
        default boolean envelope(Envelope envelope, int encodedBytes) {
            throw new UnsupportedOperationException(getClass().getName() + " does not support groups");
        }

        void linkHeartbeat();

        /**
         * Reserves heap for the current frame. Returns false to pause decoding.
         *
         * @param copiedBytes the size of an array that is about to be replaced by a larger one. It is needed in
         *     addition to the total, until the next call
         */
        default boolean reserve(long totalBytes, int copiedBytes) {
            return true;
        }

        /** Returns whether the current thread may do slow work, such as parsing a large message. */
        default boolean allowLongStep() {
            return true;
        }
    }
}
