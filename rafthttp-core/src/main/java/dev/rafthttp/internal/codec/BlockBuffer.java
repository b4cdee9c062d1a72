package dev.rafthttp.internal.codec;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.memory.ArrayPool;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Provides the buffer for one block at a time. Small blocks use a per-stream array; larger ones borrow a pooled array,
 * which is charged to the budget. May be closed from any thread.
 */
final class BlockBuffer {
    private static final int SMALL_BYTES = 4 << 10;
    private static final int LARGE_BYTES = BlockHeader.BYTES
            + Compression.maxCompressedBytes(BlockHeader.MAX_FRAME_BYTES)
            + BlockHeader.CHECKSUM_BYTES;
    private static final ArrayPool<byte[]> POOL = new ArrayPool<>(8, () -> new byte[LARGE_BYTES]);

    private final MemoryBudget budget;
    private final ByteBuffer small = ByteBuffer.allocate(SMALL_BYTES);

    // The array borrowed from the pool, or null if there is none. Modified only while holding the lock, but may be read
    // without it.
    private volatile byte @Nullable [] borrowed;

    @GuardedBy("this") private boolean closed;

    BlockBuffer(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Releases the previous buffer and returns an empty one with {@code bytes} remaining. */
    ByteBuffer acquire(int bytes) {
        release();
        return (bytes <= SMALL_BYTES ? small : ByteBuffer.wrap(borrow()))
                .clear()
                .limit(bytes);
    }

    private synchronized byte[] borrow() {
        byte[] buffer = POOL.acquire();
        if (!closed) {
            budget.chargeBlockBuffer(LARGE_BYTES);
            borrowed = buffer;
        }
        return buffer;
    }

    /** Recycles the current buffer, which must no longer be in use. */
    void release() {
        byte[] buffer = borrowed == null ? null : detach();
        if (buffer != null) {
            POOL.release(buffer);
        }
    }

    /** Returns the buffer's memory to the budget. The buffer itself is not recycled, because it may still be in use. */
    synchronized void close() {
        closed = true;
        detach();
    }

    private synchronized byte @Nullable [] detach() {
        byte[] buffer = borrowed;
        if (buffer != null) {
            borrowed = null;
            budget.chargeBlockBuffer(-LARGE_BYTES);
        }
        return buffer;
    }
}
