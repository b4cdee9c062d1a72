package dev.rafthttp.internal.io;

import java.nio.ByteBuffer;

/** Sizes the buffers for I/O. */
public final class Buffers {

    /** The maximum size of each part, large enough to amortize the cost of a system call. */
    private static final int PART_BYTES = 128 << 10;

    private Buffers() {}

    /**
     * Returns the next capacity of an array that collects a body. Both arrays are in memory while the old one is being
     * copied, so no array but the last exceeds half of the body.
     *
     * @param needed the bytes that the array must hold now
     * @param minCapacity a capacity that may be allocated before that many bytes have arrived
     */
    public static int grownCapacity(int needed, int minCapacity, int bodyLength) {
        long wanted = Math.max(minCapacity, 2L * needed);
        return wanted >= bodyLength ? bodyLength : (int) Math.min(wanted, bodyLength / 2);
    }

    /**
     * Returns consecutive views of the remaining bytes, each at most 128 KiB. An empty buffer yields one empty view.
     *
     * <p>The JDK copies an entire heap buffer to native memory before each write, and each thread caches its largest
     * copy, so multi-megabyte writes could exhaust native memory.
     */
    public static ByteBuffer[] split(ByteBuffer whole) {
        ByteBuffer[] parts = new ByteBuffer[Math.max(0, whole.remaining() - 1) / PART_BYTES + 1];
        for (int i = 0; i < parts.length; i++) {
            int from = whole.position() + i * PART_BYTES;
            parts[i] = whole.slice(from, Math.min(PART_BYTES, whole.limit() - from));
        }
        return parts;
    }
}
