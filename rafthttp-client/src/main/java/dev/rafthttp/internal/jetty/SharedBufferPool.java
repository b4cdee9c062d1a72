package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.memory.MemoryBudget;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.ByteBufferPool;

/**
 * The buffer pool of all Jetty servers and clients in the process. By default each has its own, which may retain a
 * quarter of the heap's size, and a relay has three for each member.
 */
public final class SharedBufferPool {
    private static final int MAX_BUFFER_BYTES = 64 << 10;

    /** Retains idle buffers up to a thirty-second of the heap on the heap, and an eighth as direct memory. */
    public static final ByteBufferPool INSTANCE = new ArrayByteBufferPool(
            0, -1, MAX_BUFFER_BYTES, Integer.MAX_VALUE, MemoryBudget.HEAP_BYTES / 32, MemoryBudget.HEAP_BYTES / 8);

    private SharedBufferPool() {}
}
