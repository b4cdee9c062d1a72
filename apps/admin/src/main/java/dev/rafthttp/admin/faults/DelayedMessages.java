package dev.rafthttp.admin.faults;

import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps messages until their time has come. Bounded in number and in bytes. Any thread. */
final class DelayedMessages implements AutoCloseable {
    /** What a leader sends in seconds. */
    static final int MAX_MESSAGES = 10_000;

    /** Of the heap, which decoded messages take. */
    static final long MAX_BYTES = Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 4);

    private static final Logger LOG = LoggerFactory.getLogger(DelayedMessages.class);

    private final AtomicLong messages = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "faults");
        thread.setDaemon(true);
        return thread;
    });

    /**
     * Keeps a message.
     *
     * @param later sends it. The message takes capacity until the stage is completed
     * @return false if there is no capacity
     */
    boolean keep(Message message, long nanos, Supplier<CompletionStage<Void>> later) {
        long size = DecodedSize.heapBytes(message);
        long number = messages.incrementAndGet();
        if (bytes.addAndGet(size) > MAX_BYTES || number > MAX_MESSAGES) {
            release(size);
            return false;
        }
        try {
            timer.schedule(() -> send(size, later), nanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (RejectedExecutionException closed) {
            release(size);
            return false;
        }
    }

    private void send(long size, Supplier<CompletionStage<Void>> later) {
        try {
            var ignored = later.get().whenComplete((sent, failure) -> release(size));
        } catch (RuntimeException | Error e) {
            release(size);
            LOG.error("a delayed message could not be sent", e);
        }
    }

    private void release(long size) {
        messages.decrementAndGet();
        bytes.addAndGet(-size);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
