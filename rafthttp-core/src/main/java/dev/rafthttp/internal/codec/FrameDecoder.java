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
     * Consumes the bytes of {@code in}, and gives each message to {@code out} as soon as its last byte has arrived. It
     * consumes all bytes, unless {@code out} wants no more for now. Then it stops at the end of that message's frame.
     *
     * <p>The decoder keeps no reference to {@code in}. The memory that it holds between calls is bounded by the bytes
     * that have arrived, not by the length that a frame announces.
     *
     * <p>After any exception, also one from {@code out}, the decoder must not be used again.
     *
     * @throws dev.rafthttp.internal.error.FrameTooLargeException if a length is above the limit, as soon as the length has
     *     arrived; or if a message would take too much memory, before it is decoded
     * @throws dev.rafthttp.internal.error.MemoryLimitException if the budget applies backpressure for what is collected or decoded
     * @throws dev.rafthttp.internal.error.CorruptFrameException if the bytes are not a frame. If the frame's type is unknown,
     *     the exception's offset is that of the type. Otherwise it is where the protobuf parser stopped: within the
     *     wrong field, or right behind it
     */
    void decode(ByteBuffer in, FrameSink out);

    /**
     * How many bytes of earlier calls the next call would parse. A message is parsed when its last byte arrives, so one byte
     * can bring the work of megabytes.
     *
     * @param arriving the size of the next call's input
     */
    int dueBytes(int arriving);

    /**
     * Whether the last call of {@link #decode} has stopped before work that takes long. The caller then calls again, also without new
     * input, on a thread for which no other stream waits.
     */
    default boolean hasYielded() {
        return false;
    }

    /** Whether the stream may end here, because the last byte was the end of a frame. */
    boolean isAtFrameBoundary();

    /** Bytes consumed so far. Within a call of the sink, this is the end of the frame that the sink is given. */
    long offset();

    /** Gives back what this decoder has taken of its budget. Any thread, also while another one decodes. */
    @Override
    void close();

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
    }
}
