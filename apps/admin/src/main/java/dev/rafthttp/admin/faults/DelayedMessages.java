package dev.rafthttp.admin.faults;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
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

    /** The sizes of the messages that are not yet due, so that {@link #close} can release their memory. */
    private final Map<Object, Long> waiting = new ConcurrentHashMap<>();

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "faults");
        thread.setDaemon(true);
        return thread;
    });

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
        Object key = new Object();
        waiting.put(key, size);
        try {
            timer.schedule(
                    () -> {
                        if (waiting.remove(key) != null) {
                            send(size, sender);
                        }
                    },
                    nanos,
                    TimeUnit.NANOSECONDS);
            return true;
        } catch (RejectedExecutionException closed) {
            cancel(key);
            return false;
        }
    }

    private void send(long size, Supplier<CompletionStage<Void>> sender) {
        try {
            var ignored = sender.get().whenComplete((sent, failure) -> release(size));
        } catch (RuntimeException | Error e) {
            release(size);
            LOG.error("failed to send a delayed message", e);
        }
    }

    private void cancel(Object key) {
        Long size = waiting.remove(key);
        if (size != null) {
            release(size);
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
