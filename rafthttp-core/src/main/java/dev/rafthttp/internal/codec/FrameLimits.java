package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;

/**
 * The frame size limit, shared by encoders and decoders.
 *
 * @param maxFrameBytes the maximum size of a message, or of the length-prefixed entries of an AppEntries frame. From 1
 *     byte to 1 GiB, which fits in an array and in protobuf's int sizes
 */
public record FrameLimits(int maxFrameBytes) {
    /** The default limit, derived from the JVM's heap size. */
    public static final FrameLimits DEFAULT =
            new FrameLimits(MemoryBudget.ofProcess().maxMessageBytes());

    private static final int MAX_BYTES = 1 << 30;

    /** Returns the heap limit for a decoded frame. */
    public long maxDecodedBytes() {
        return MessageSize.maxHeapBytes(maxFrameBytes);
    }

    public FrameLimits {
        if (maxFrameBytes < 1 || maxFrameBytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "frame limit must be 1 to " + MAX_BYTES + " bytes, but is " + maxFrameBytes);
        }
    }
}
