package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Collects a batch of {@link NodeFrames} for writing. Its user adds messages, writes the buffers of {@link #next} until
 * there is none, and calls {@link #clear}. Not thread-safe.
 */
public final class NodeFrameEncoder {
    /** The JDK copies a heap buffer to a direct one of the same size for every write, so writes are kept small. */
    private static final int BUFFER_BYTES = 64 << 10;

    /** Used for every batch; most need no other buffer. */
    private final ByteBuffer first = ByteBuffer.allocate(BUFFER_BYTES);

    private final Deque<ByteBuffer> buffers = new ArrayDeque<>();

    /** How many bytes of the head of {@link #buffers} have been returned. */
    private int returned;

    /** Creates an empty batch. */
    public NodeFrameEncoder() {}

    /** Appends a message of no group. */
    public void add(Message message) {
        add(Envelope.NO_GROUP, 0, message);
    }

    /** Appends a message, with a header if it belongs to a group. */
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

    /** The next bytes to write, at most 64 KiB and valid until {@link #clear}; null after the last. */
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

    /** Begins a new batch. No write of the last one may still be in progress. */
    public void clear() {
        buffers.clear();
        first.clear();
        returned = 0;
    }
}
