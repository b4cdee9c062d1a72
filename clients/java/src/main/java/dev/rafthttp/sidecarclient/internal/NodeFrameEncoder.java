package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a batch of {@link NodeFrames} without copying large entries. The caller adds messages, writes the buffers from
 * {@link #next} until there are none, and calls {@link #clear}. Not thread-safe.
 */
public final class NodeFrameEncoder {
    private final FrameBuffer buffer = new FrameBuffer();

    /** Appends an ungrouped message. */
    public void add(Message message) {
        int size = message.getSerializedSize();
        buffer.putLong(size);
        buffer.putMessage(message, size);
    }

    /** Appends a message. A group message is preceded by an envelope prefix. */
    public void add(Envelope envelope) {
        if (envelope.group() != Envelope.NO_GROUP) {
            buffer.putLong(NodeFrames.ENVELOPE);
            buffer.putLong(envelope.group());
            buffer.putLong(envelope.peer().value());
        }
        add(envelope.message());
    }

    /** Returns the next buffer to write, or null if none remain. The buffer is valid until {@link #clear} is called. */
    public @Nullable ByteBuffer next() {
        ByteBuffer piece = buffer.next();
        return piece == null ? null : piece.slice();
    }

    /** Starts a new batch. Call this only after all buffers have been written successfully. */
    public void clear() {
        buffer.clear();
    }
}
