package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;

/**
 * The largest frame that a decoder accepts, and that an encoder therefore writes.
 *
 * @param maxFrameBytes the largest message in one frame, and the most bytes that the entries of an AppEntries frame may
 *     take with their lengths. From 1 byte to 1 GiB, which still fits into an array and into protobuf's sizes
 */
public record FrameLimits(int maxFrameBytes) {
    /** The default limit for this heap. */
    public static final FrameLimits DEFAULT =
            new FrameLimits(MemoryBudget.ofProcess().maxMessageBytes());

    private static final int MOST_BYTES = 1 << 30;

    /** Returns the heap limit for a decoded frame. */
    public long maxDecodedBytes() {
        return MessageSize.maxHeapBytes(maxFrameBytes);
    }

    public FrameLimits {
        if (maxFrameBytes < 1 || maxFrameBytes > MOST_BYTES) {
            throw new IllegalArgumentException("frame limit is " + maxFrameBytes + " bytes, not 1 to " + MOST_BYTES);
        }
    }
}
