package dev.rafthttp.sidecar.messages;

import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;

/** The heap that all posts of the node may use together while they are read. Thread-safe. */
final class PostMemory {
    /** What each post may use uncounted, so that heartbeats and other small messages always pass. */
    static final int FREE_BYTES = 64 << 10;

    private final long maxBytes;

    // Guarded by this.
    private long usedBytes;

    PostMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    /** Opens the account of one post, which throws {@link MemoryLimitException} for a use that does not fit. */
    NodeFrameDecoder.Memory open() {
        return new Account();
    }

    private final class Account implements NodeFrameDecoder.Memory {
        // Written under the lock of the whole.
        private volatile long counted;
        private boolean closed;

        @Override
        public void use(long bytes) {
            long wanted = Math.max(0, bytes - FREE_BYTES);
            if (wanted == counted) {
                return;
            }
            synchronized (PostMemory.this) {
                if (closed) {
                    return;
                }
                long more = wanted - counted;
                if (more > maxBytes - usedBytes) {
                    throw new MemoryLimitException("memory limit exceeded, " + more
                            + " more bytes do not fit: posts from the node use " + usedBytes + " of at most "
                            + maxBytes + " bytes");
                }
                usedBytes += more;
                counted = wanted;
            }
        }

        @Override
        public void close() {
            synchronized (PostMemory.this) {
                use(0);
                closed = true;
            }
        }
    }
}
