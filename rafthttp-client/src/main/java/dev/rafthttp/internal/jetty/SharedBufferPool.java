package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.memory.MemoryBudget;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.ByteBufferPool;

/**
 * The buffer pool shared by all Jetty servers and clients in the process. By default, each server and client has its
 * own pool, which can retain up to a quarter of the heap size. A relay would have three such pools per member.
 */
public final class SharedBufferPool {
    /** The size of the largest pooled buffer. */
    public static final int MAX_BUFFER_BYTES = 64 << 10;

    /**
     * The shared pool. The idle heap buffers that it retains are limited to 1/32 of the heap size, and the idle direct
     * buffers to 1/8 of the heap size.
     */
    public static final ByteBufferPool INSTANCE = new ArrayByteBufferPool(
            0, -1, MAX_BUFFER_BYTES, Integer.MAX_VALUE, MemoryBudget.HEAP_BYTES / 32, MemoryBudget.HEAP_BYTES / 8);

    private SharedBufferPool() {}
}
