package dev.rafthttp.internal.codec;

import dev.rafthttp.HeapLimits;

/**
 * The largest frame that a decoder accepts, and that an encoder therefore writes.
 *
 * @param maxFrameBytes the largest message in one frame, and the most bytes that the entries of an AppEntries frame may
 *     take with their lengths. From 1 byte to 1 GiB, which still fits into an array and into protobuf's sizes
 */
public record FrameLimits(int maxFrameBytes) {
    /** {@link HeapLimits#messageBytes}. */
    public static final FrameLimits DEFAULT = new FrameLimits(HeapLimits.OF_JVM.messageBytes());

    private static final int MOST_BYTES = 1 << 30;

    /**
     * The most memory that a decoded frame may take, as {@link DecodedSize} estimates it: twice the largest frame, but
     * at least 64 KiB.
     */
    public long maxDecodedBytes() {
        return Math.max(MemoryBudget.FREE_BYTES, 2L * maxFrameBytes);
    }

    public FrameLimits {
        if (maxFrameBytes < 1 || maxFrameBytes > MOST_BYTES) {
            throw new IllegalArgumentException("frame limit is " + maxFrameBytes + " bytes, not 1 to " + MOST_BYTES);
        }
    }
}
