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

/** A closed-loop write generator: each client has a thread, and writes again when its last write has ended. Any thread. */
public final class WriteLoad implements AutoCloseable {
    /** How long the end of each client is waited for. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private static final long RETRY_MILLIS = 200;
    private static final long UNLIMITED = Long.MAX_VALUE;

    /** One client of a store. */
    @FunctionalInterface
    public interface Client {
        /**
         * Writes once, and returns when the write has been acknowledged.
         *
         * @param number unique in this load, from 0
         * @throws IOException if it was refused or timed out; it may have taken place. Other exceptions fail the load
         */
        void write(long number) throws IOException, InterruptedException;
    }

    private final long limit;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> running = new ArrayList<>();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicLong next = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();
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
     * Writes until it is closed, at least once with each client. A write that fails is not repeated.
     *
     * @param pause between two writes of one client
     */
    public static WriteLoad start(List<? extends Client> clients, Duration pause) {
        return new WriteLoad(clients, UNLIMITED, pause);
    }

    /** Makes {@code count} writes, repeats those that fail, and returns when all have been acknowledged. */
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
            refused.incrementAndGet();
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

    /** The number of writes that were refused or timed out. */
    public long refused() {
        return refused.get();
    }

    /** The longest time in which no write of any client was acknowledged. */
    public Duration longestGap() {
        return Duration.ofNanos(longestGapNanos.get());
    }

    /** Changes the pause between two writes of one client. */
    public void setPause(Duration pause) {
        this.pause = pause;
    }

    /** Waits until this number of further writes has been acknowledged. */
    public void awaitMore(int writes, Duration limit) {
        long target = acknowledged() + writes;
        await(writes + " more acknowledged writes").atMost(limit).until(() -> acknowledged() >= target);
    }

    /** Stops the clients and waits for their end. Fails if one of them failed. */
    @Override
    public void close() {
        stopped.countDown();
        join();
        measureGap();
    }

    private void join() {
        try {
            for (Future<?> client : running) {
                client.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            }
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("a client failed after " + acknowledged + " acknowledged writes", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the clients finish", e);
        } finally {
            threads.shutdownNow();
        }
    }
}
