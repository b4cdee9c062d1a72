package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;

/**
 * The frame size limit, shared by encoders and decoders.
 *
 * @param maxFrameBytes the maximum size of a message, or the maximum total size of the length-prefixed entries in an
 *     AppEntries frame. Must be between 1 byte and 1 GiB, so that a frame fits in an array and its size fits in an int
 */
public record FrameLimits(int maxFrameBytes) {
    /** The default limit, derived from the JVM's heap size. */
    public static final FrameLimits DEFAULT =
            new FrameLimits(MemoryBudget.ofProcess().maxMessageBytes());

    private static final int MAX_BYTES = 1 << 30;

    /** Returns the maximum heap size of a decoded frame, in bytes. */
    public long maxDecodedBytes() {
        return MessageSize.maxHeapBytes(maxFrameBytes);
    }

    public FrameLimits {
        if (maxFrameBytes < 1 || maxFrameBytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "frame limit must be between 1 and " + MAX_BYTES + " bytes, but is " + maxFrameBytes);
        }
    }
}
