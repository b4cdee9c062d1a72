package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;

/**
 * Encodes the frames of one outbound stream. Stateful: an instance serves a single stream and is confined to its
 * writer.
 */
public interface FrameEncoder {

    /**
     * Appends the frame for one message. Every encoded frame must be written, because later frames may depend on it.
     *
     * @param message must not exceed the stream's size limit
     */
    void encode(Message message, FrameBuffer out);

    /** Appends a link heartbeat. */
    void encodeLinkHeartbeat(FrameBuffer out);
}
