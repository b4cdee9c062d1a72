package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;

/**
 * Writes the frames of one outbound stream, in the stream's format. Stateful: one instance belongs to one stream, from
 * the first byte to the last, and to the thread that writes that stream.
 */
public interface FrameEncoder {

    /**
     * Appends the frame of one message. Every encoded message must then be written, because later frames may depend on
     * it.
     *
     * @param message not larger than the stream's limit. The caller has checked that
     */
    void encode(Message message, FrameBuffer out);

    /** Appends a link heartbeat. */
    void encodeLinkHeartbeat(FrameBuffer out);
}
