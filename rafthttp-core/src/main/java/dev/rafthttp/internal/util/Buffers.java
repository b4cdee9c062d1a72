package dev.rafthttp.internal.util;

import java.nio.ByteBuffer;

/**
 * Splits what is written to a socket. The JDK copies a heap buffer as a whole to native memory before each write, and each thread
 * keeps its largest copy. Bodies of megabytes would therefore exhaust the native memory of a small process.
 */
public final class Buffers {

    /** Large enough for the time of a system call not to matter. */
    private static final int PART_BYTES = 128 << 10;

    private Buffers() {}

    /** Views of the remaining bytes, in order, of at most 128 KiB each; one if there are no bytes. */
    public static ByteBuffer[] split(ByteBuffer whole) {
        ByteBuffer[] parts = new ByteBuffer[Math.max(0, whole.remaining() - 1) / PART_BYTES + 1];
        for (int i = 0; i < parts.length; i++) {
            int from = whole.position() + i * PART_BYTES;
            parts[i] = whole.slice(from, Math.min(PART_BYTES, whole.limit() - from));
        }
        return parts;
    }
}
