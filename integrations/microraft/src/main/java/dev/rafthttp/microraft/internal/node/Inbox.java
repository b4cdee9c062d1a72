package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.RaftCallback;
import io.microraft.model.message.AppendEntriesRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the messages that wait for a node's thread, with the transport's backpressure. Entries, forwarded writes and
 * all other messages have separate limits, so that one kind never pauses the source of another. Thread-safe.
 */
final class Inbox {
    private final NodeLoop loop;
    private final HeapBudget.Part budget;
    private final AtomicLong entries = new AtomicLong();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong others = new AtomicLong();

    Inbox(NodeLoop loop, HeapBudget.Part budget) {
        this.loop = loop;
        this.budget = budget;
    }

    /** Queues a message. If that exceeds the limit, the stage completes only when the node takes the message. */
    CompletionStage<Void> add(NodeMessage message, long bytes, Runnable handler, Runnable ifStopped) {
        AtomicLong queued = counterOf(message);
        long total = queued.addAndGet(bytes);
        CompletableFuture<Void> taken =
                total > bytes && total > budget.windowBytes() ? new CompletableFuture<>() : null;
        Runnable dequeue = () -> {
            queued.addAndGet(-bytes);
            if (taken != null) {
                taken.complete(null);
            }
        };
        loop.post(
                () -> {
                    dequeue.run();
                    handler.run();
                },
                () -> {
                    dequeue.run();
                    ifStopped.run();
                });
        return taken == null ? RaftCallback.ACCEPTED : taken;
    }

    private AtomicLong counterOf(NodeMessage message) {
        if (message instanceof NodeMessage.Snapshot
                || (message instanceof NodeMessage.Plain plain && plain.message() instanceof AppendEntriesRequest)) {
            return entries;
        }
        return message instanceof NodeMessage.Request request
                        && !request.operations().isEmpty()
                ? writes
                : others;
    }

    /** Returns whether more entries are waiting, which can share a sync with the current ones. */
    boolean hasEntries() {
        return entries.get() > 0;
    }
}
