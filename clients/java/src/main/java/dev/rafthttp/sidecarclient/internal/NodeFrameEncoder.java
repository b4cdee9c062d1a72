package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a batch of {@link NodeFrames}. Callers add messages, write each buffer from {@link #next} until it returns
 * null, and then call {@link #clear}. Not thread-safe.
 */
public final class NodeFrameEncoder {
    /** Writes are kept small because the JDK copies each heap buffer into a direct buffer of the same size. */
    private static final int BUFFER_BYTES = 64 << 10;

    /** Reused across batches. Most batches fit in this buffer. */
    private final ByteBuffer first = ByteBuffer.allocate(BUFFER_BYTES);

    private final Deque<ByteBuffer> buffers = new ArrayDeque<>();

    /** The number of bytes already returned from the first buffer in {@link #buffers}. */
    private int returned;

    /** Creates an empty batch. */
    public NodeFrameEncoder() {}

    /** Appends an ungrouped message. */
    public void add(Message message) {
        add(Envelope.NO_GROUP, 0, message);
    }

    /** Appends a message, with an envelope prefix if it belongs to a group. */
    public void add(Envelope envelope) {
        add(envelope.group(), envelope.peer().value(), envelope.message());
    }

    private void add(long group, long member, Message message) {
        int size = NodeFrames.overhead(group) + message.getSerializedSize();
        if (buffers.isEmpty()) {
            buffers.add(first);
        }
        if (buffers.getLast().remaining() < size) {
            buffers.add(ByteBuffer.allocate(Math.max(size, BUFFER_BYTES)));
        }
        NodeFrames.put(group, member, message, buffers.getLast());
    }

    /**
     * Returns the next buffer to write, or null if none remain. It contains at most 64 KiB and is valid until {@link
     * #clear}.
     */
    public @Nullable ByteBuffer next() {
        for (ByteBuffer head = buffers.peek(); head != null; head = buffers.peek()) {
            int length = Math.min(head.position() - returned, BUFFER_BYTES);
            if (length > 0) {
                returned += length;
                return head.slice(returned - length, length);
            }
            buffers.remove();
            returned = 0;
        }
        return null;
    }

    /** Starts a new batch. All writes from the previous batch must have completed. */
    public void clear() {
        buffers.clear();
        first.clear();
        returned = 0;
    }
}
