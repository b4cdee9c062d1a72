package dev.rafthttp.sidecar.messages;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.LongAdder;

/** The cumulative counters for {@link NodeAttachment.Status}, shared by all attachments. Thread-safe. */
final class NodeCounters {
    final LongAdder taken = new LongAdder();
    final LongAdder inDoubt = new LongAdder();
    final LongAdder rejected = new LongAdder();
    final LongAdder discarded = new LongAdder();

    /** Counts a message that arrived after its node detached, and returns a failed stage. */
    CompletionStage<Void> discard() {
        discarded.increment();
        return CompletableFuture.failedStage(detached());
    }

    static RejectedExecutionException detached() {
        return new RejectedExecutionException("the Raft node has detached");
    }
}
