package dev.rafthttp.sidecar.session;

import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.memory.ArrayPool;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.RetainableByteBuffer;

/**
 * Lends the direct buffers through which snapshot data moves between a file and the node. A few are large, and count
 * toward the memory budget while they are lent. Without room for one, a transfer gets an ordinary buffer. Thread-safe.
 */
final class TransferBuffers {
    static final int LARGE_BYTES = 256 << 10;

    /** More transfers than this keep the processors and the disk busy with buffers of any size. */
    static final int MAX_LARGE = 4;

    static final TransferBuffers OF_PROCESS = new TransferBuffers(MemoryBudget.ofProcess());

    private final Quota quota;
    private final ArrayPool<ByteBuffer> idle = new ArrayPool<>(MAX_LARGE, () -> ByteBuffer.allocateDirect(LARGE_BYTES));

    /** A buffer with any position and limit. Close it once, when no read or write uses it. */
    record Loan(ByteBuffer buffer, Runnable onClose) implements AutoCloseable {
        @Override
        public void close() {
            onClose.run();
        }
    }

    TransferBuffers(MemoryBudget budget) {
        // A plentiful reservation leaves half of its quota free.
        quota = new Quota(budget, "snapshot buffers", 2L * MAX_LARGE * LARGE_BYTES);
    }

    /** Returns a buffer for that many bytes, or for a part of them. */
    Loan lend(long wantedBytes) {
        if (wantedBytes > SharedBufferPool.MAX_BUFFER_BYTES) {
            Quota.Charge charge = quota.open();
            if (charge.reserveIfPlentiful(Quota.FREE_BYTES + LARGE_BYTES)) {
                try {
                    ByteBuffer large = idle.acquire();
                    return new Loan(large, () -> {
                        idle.release(large);
                        charge.close();
                    });
                } catch (OutOfMemoryError e) {
                    charge.close();
                    throw e;
                }
            }
        }
        RetainableByteBuffer pooled = SharedBufferPool.INSTANCE.acquire(SharedBufferPool.MAX_BUFFER_BYTES, true);
        return new Loan(pooled.getByteBuffer(), pooled::release);
    }
}
