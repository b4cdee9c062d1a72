package dev.rafthttp.testkit;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates write load with one thread per client. Each client waits for its write to complete before starting the next
 * one. Thread-safe.
 */
public final class WriteLoad implements AutoCloseable {
    /** Timeout for each client thread to finish. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final long RETRY_MILLIS = 200;
    private static final long UNLIMITED = Long.MAX_VALUE;

    /** A store client. */
    @FunctionalInterface
    public interface Client {
        /**
         * Performs one write and waits for the acknowledgement.
         *
         * @param number a zero-based sequence number, unique within the load
         * @throws IOException if the write was rejected or timed out; it may still have been applied. Any other
         *     exception fails the load
         */
        void write(long number) throws IOException, InterruptedException;
    }

    private final long limit;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> running = new ArrayList<>();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicLong next = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong longestGapNanos = new AtomicLong();
    private volatile Duration pause;

    private WriteLoad(List<? extends Client> clients, long limit, Duration pause) {
        this.limit = limit;
        this.pause = pause;
        for (Client client : clients) {
            running.add(threads.submit(() -> {
                write(client);
                return null;
            }));
        }
    }

    /**
     * Starts a load that runs until closed. Each client writes at least once, and failed writes are not retried.
     *
     * @param pause the delay between a client's writes
     */
    public static WriteLoad start(List<? extends Client> clients, Duration pause) {
        return new WriteLoad(clients, UNLIMITED, pause);
    }

    /** Performs {@code count} writes, retrying failures until all are acknowledged. */
    public static void complete(List<? extends Client> clients, int count) {
        new WriteLoad(clients, count, Duration.ZERO).join();
    }

    private void write(Client client) throws InterruptedException {
        for (long number = next.getAndIncrement(); number < limit; number = next.getAndIncrement()) {
            while (!isAcknowledged(client, number) && limit != UNLIMITED) {
                Thread.sleep(RETRY_MILLIS);
            }
            if (stopped.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
        }
    }

    private boolean isAcknowledged(Client client, long number) throws InterruptedException {
        try {
            client.write(number);
        } catch (IOException e) {
            failed.incrementAndGet();
            return false;
        }
        acknowledged.incrementAndGet();
        measureGap();
        return true;
    }

    private void measureGap() {
        long now = System.nanoTime();
        longestGapNanos.accumulateAndGet(now - lastNanos.getAndSet(now), Math::max);
    }

    public long acknowledged() {
        return acknowledged.get();
    }

    /** Returns the number of writes that were rejected or timed out. */
    public long failed() {
        return failed.get();
    }

    /** Returns the longest interval without an acknowledged write. */
    public Duration longestGap() {
        return Duration.ofNanos(longestGapNanos.get());
    }

    /** Sets the delay between a client's writes. */
    public void setPause(Duration pause) {
        this.pause = pause;
    }

    /** Waits until the given number of additional writes has been acknowledged. */
    public void awaitMore(int writes, Duration limit) {
        long target = acknowledged() + writes;
        await(writes + " more acknowledged writes").atMost(limit).until(() -> acknowledged() >= target);
    }

    /** Stops the clients and waits for them to finish. Throws if any client failed. */
    @Override
    public void close() {
        stopped.countDown();
        join();
        measureGap();
    }

    private void join() {
        try {
            for (Future<?> client : running) {
                client.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("a client failed after " + acknowledged + " acknowledged writes", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the clients to finish", e);
        } finally {
            threads.shutdownNow();
        }
    }
}
