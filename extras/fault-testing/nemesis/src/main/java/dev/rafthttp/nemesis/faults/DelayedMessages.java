package dev.rafthttp.nemesis.faults;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A delay queue for messages, bounded by count and by size. Thread-safe. */
final class DelayedMessages implements AutoCloseable {
    /** Maximum number of delayed messages. This is enough to hold a few seconds of traffic from a leader. */
    static final int MAX_MESSAGES = 10_000;

    /** Maximum total heap size of the delayed messages, in bytes. */
    static final long MAX_BYTES = Math.min(64 << 20, MemoryBudget.ofProcess().maxBytes() / 2);

    private static final Logger LOG = LoggerFactory.getLogger(DelayedMessages.class);

    private final AtomicLong messages = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final MemoryBudget budget = MemoryBudget.ofProcess();

    /** The messages that are not yet due, in the order of their arrival. */
    private final Map<Long, Waiting> waiting = new ConcurrentSkipListMap<>();

    private final AtomicLong nextKey = new AtomicLong();

    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, task -> {
        Thread thread = new Thread(task, "faults");
        thread.setDaemon(true);
        return thread;
    });

    private record Waiting(long size, Supplier<CompletionStage<Void>> sender, CompletableFuture<Future<?>> task) {}

    DelayedMessages() {
        timer.setRemoveOnCancelPolicy(true);
    }

    /**
     * Schedules a message to be sent after a delay.
     *
     * @param sender sends the message, which counts against the limits until the returned stage completes
     * @return false if the queue is full or closed
     */
    boolean offer(Message message, long nanos, Supplier<CompletionStage<Void>> sender) {
        long size = MessageSize.heapBytes(message);
        long number = messages.incrementAndGet();
        budget.charge(size);
        if (bytes.addAndGet(size) > MAX_BYTES || number > MAX_MESSAGES) {
            release(size);
            return false;
        }
        budget.enforce(size);
        Long key = nextKey.getAndIncrement();
        Waiting delayed = new Waiting(size, sender, new CompletableFuture<>());
        waiting.put(key, delayed);
        try {
            delayed.task.complete(timer.schedule(() -> send(key), nanos, TimeUnit.NANOSECONDS));
            return true;
        } catch (RejectedExecutionException closed) {
            cancel(key);
            return false;
        }
    }

    /** Sends all waiting messages on this thread, oldest first. */
    void sendAll() {
        List.copyOf(waiting.keySet()).forEach(this::send);
    }

    private void send(Long key) {
        Waiting due = waiting.remove(key);
        if (due == null) {
            return;
        }
        due.task.thenAccept(task -> task.cancel(false));
        try {
            var ignored = due.sender.get().whenComplete((sent, failure) -> release(due.size));
        } catch (Throwable e) {
            release(due.size);
            LOG.error("failed to send a delayed message", e);
        }
    }

    private void cancel(Long key) {
        Waiting canceled = waiting.remove(key);
        if (canceled != null) {
            release(canceled.size);
        }
    }

    private void release(long size) {
        messages.decrementAndGet();
        bytes.addAndGet(-size);
        budget.release(size);
    }

    @Override
    public void close() {
        timer.shutdownNow();
        waiting.keySet().forEach(this::cancel);
    }
}
