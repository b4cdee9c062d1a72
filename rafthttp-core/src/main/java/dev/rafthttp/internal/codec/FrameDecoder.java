package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;

/**
 * Reads the frames of one inbound stream, in the stream's format. The input may be cut anywhere. Stateful: one instance
 * belongs to one stream, and to the thread that reads that stream.
 */
public interface FrameDecoder extends AutoCloseable {

    /**
     * Decodes the input, and passes each message to the sink as soon as it is complete. Consumes all input unless a
     * method of the sink returns false. The caller must then call again later with the remaining input, even if that
     * is empty.
     *
     * <p>The decoder keeps no reference to {@code in}. It must not be used again after an exception.
     *
     * @throws dev.rafthttp.internal.error.FrameTooLargeException as soon as a length exceeds the limit, or before
     *     parsing a message that would need too much heap
     * @throws dev.rafthttp.internal.error.CorruptFrameException if the input is not a frame. The offset is that of an
     *     unknown frame type, or where the protobuf parser stopped
     */
    void decode(ByteBuffer in, FrameSink out);

    /** Whether the stream may end here, because the last byte was the end of a frame. */
    boolean isAtFrameBoundary();

    /** Bytes consumed so far. Within a call of the sink, this is the end of the frame that the sink is given. */
    long offset();

    /** Releases buffers and native memory. May be called by any thread, even during {@link #decode}. */
    @Override
    default void close() {}

    /** Where decoded frames go. */
    interface FrameSink {
        /**
         * Takes a message.
         *
         * @param encodedBytes the size of its frame on the wire
         * @return whether to continue. If false, nothing more is decoded in this call
         */
        boolean message(Message message, int encodedBytes);

        /**
         * Takes a message of a group, as {@link #message} does. Only {@link GroupDecoder} calls it.
         *
         * @param encodedBytes the size of its frame without the prefix; 0 for a repeated heartbeat
         */
        default boolean envelope(Envelope envelope, int encodedBytes) {
            throw new UnsupportedOperationException(getClass().getName() + " takes no groups");
        }

        /** Takes a link heartbeat. */
        void linkHeartbeat();

        /** Asks whether the current frame may occupy this much heap in total. */
        default boolean reserve(long totalBytes) {
            return true;
        }

        /** Asks whether the current thread may do work that takes long, such as parsing a large message. */
        default boolean allowLongStep() {
            return true;
        }
    }
}
