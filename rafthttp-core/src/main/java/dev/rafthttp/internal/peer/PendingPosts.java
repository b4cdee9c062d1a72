package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.QueuedMessage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the posts from one peer that are waiting for Raft. Each one holds a 64 KiB input buffer until it is delivered,
 * even if its connection has been closed, so the connection limits do not bound them. Bulk and urgent messages are
 * counted separately, so that waiting entries do not block heartbeats. Thread-safe.
 */
public final class PendingPosts {
    /** A sender has at most four posts in flight, so it exceeds this number only after abandoning some of them. */
    private static final int MIN_LIMIT = 4;

    private static final int MAX_LIMIT = 16;

    /** Each MiB of a peer's share of the budget allows one post, which keeps the buffers at an eighth of the budget. */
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
    public Runnable add(Envelope post) {
        long share = budget.maxBytes() / budget.peers() / BUDGET_BYTES_PER_POST;
        int limit = (int) Math.max(MIN_LIMIT, Math.min(MAX_LIMIT, share));
        AtomicInteger pending = QueuedMessage.isBulk(post) ? bulk : urgent;
        if (pending.getAndUpdate(count -> count < limit ? count + 1 : count) >= limit) {
            throw new MemoryLimitException(limit + " posts from peer " + post.peer() + " are still waiting for Raft");
        }
        return pending::decrementAndGet;
    }
}
