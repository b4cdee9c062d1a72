package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.QueuedMessage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the number of posts from one peer that are waiting for Raft. Each post holds a 64 KiB input buffer until it is
 * delivered, even if its connection has been closed, so the connection limits do not bound this memory. Bulk and urgent
 * messages are counted separately, so that waiting entries do not block heartbeats. Thread-safe.
 */
final class PendingPosts {
    /**
     * The minimum value of the per-peer limit on pending posts. A sender has at most four posts in flight, so more than
     * four can be pending only if the sender has abandoned some of them.
     */
    private static final int MIN_LIMIT = 4;

    private static final int MAX_LIMIT = 16;

    /**
     * A peer is allowed one pending post for each MiB in its share of the memory budget. This keeps the input buffers
     * at about an eighth of the budget.
     */
    private static final long BUDGET_BYTES_PER_POST = 1 << 20;

    private final MemoryBudget budget;
    private final AtomicInteger bulk = new AtomicInteger();
    private final AtomicInteger urgent = new AtomicInteger();

    PendingPosts(MemoryBudget budget) {
        this.budget = budget;
    }

    /**
     * Counts a post that is about to be delivered.
     *
     * @return an action to run exactly once, when the delivery has succeeded or failed
     * @throws MemoryLimitException if too many posts are waiting
     */
    Runnable add(Envelope post) {
        long share = budget.maxBytes() / budget.peers() / BUDGET_BYTES_PER_POST;
        int limit = (int) Math.max(MIN_LIMIT, Math.min(MAX_LIMIT, share));
        AtomicInteger pending = QueuedMessage.isBulk(post) ? bulk : urgent;
        if (pending.getAndUpdate(count -> count < limit ? count + 1 : count) >= limit) {
            throw new MemoryLimitException(
                    "too many pending POST requests from peer " + post.peer() + " (limit: " + limit + ")");
        }
        return pending::decrementAndGet;
    }
}
