package dev.rafthttp.internal.io;

import java.nio.ByteBuffer;

/**
 * Splits large buffers before I/O. The JDK copies an entire heap buffer to native memory before each write, and each
 * thread caches its largest copy, so multi-megabyte writes could exhaust native memory.
 */
public final class Buffers {

    /** The maximum size of each part, large enough to amortize the cost of a system call. */
    private static final int PART_BYTES = 128 << 10;

    private Buffers() {}

    /**
     * Returns consecutive views of the remaining bytes, each at most 128 KiB. An empty buffer yields one empty view.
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
