package dev.rafthttp.internal.codec;

import java.nio.ByteBuffer;
import java.util.function.IntConsumer;

/** A buffer that grows with what is asked of it, and shrinks again when its stream has become quiet. One thread at a time. */
final class ReusedBuffer {
    /** A stream of large entries has small blocks between them, but not so many. */
    private static final int OVERSIZED_IN_A_ROW = 16;

    private static final int GRANULE_BYTES = 4 << 10;

    private final IntConsumer beforeAllocation;
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private int oversized;

    /** @param beforeAllocation is told the size of each new buffer, which replaces the one before. It may throw */
    ReusedBuffer(IntConsumer beforeAllocation) {
        this.beforeAllocation = beforeAllocation;
    }

    /** An empty buffer with so many bytes remaining. What the last call has returned is no longer valid. */
    ByteBuffer take(int bytes) {
        int capacity = (bytes / GRANULE_BYTES + 1) * GRANULE_BYTES;
        oversized = buffer.capacity() > 4 * capacity ? oversized + 1 : 0;
        if (bytes > buffer.capacity() || oversized > OVERSIZED_IN_A_ROW) {
            beforeAllocation.accept(capacity);
            buffer = ByteBuffer.allocate(capacity);
        }
        return buffer.clear().limit(bytes);
    }
}
