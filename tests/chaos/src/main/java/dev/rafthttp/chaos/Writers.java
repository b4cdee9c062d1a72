package dev.rafthttp.chaos;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that write through all members all the time, also while members are broken, and remember what was
 * acknowledged. Each key is written only once. A write without an acknowledgement may have taken place or not, and is
 * not repeated.
 *
 * <p>The constructor starts them. This object's monitor guards the acknowledged writes.
 */
final class Writers implements AutoCloseable {
    private static final int PER_MEMBER = 2;

    /** The pause between two writes of one client. Without it, the writers would use all processors. */
    private static final long PAUSE_MILLIS = 50;

    private static final long SLOW_PAUSE_MILLIS = 200;

    private static final long CLOSE_SECONDS = 30;

    private final String prefix;
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "writer");
        thread.setDaemon(true);
        return thread;
    });
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicLong next = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();
    private final Map<String, String> acknowledged = new HashMap<>();
    private volatile long pauseMillis = PAUSE_MILLIS;
    private long lastNanos = System.nanoTime();
    private long longestPauseNanos;

    /** @param prefix the beginning of all keys that they write */
    Writers(List<Member> members, String prefix) {
        this.prefix = prefix;
        for (Member member : members) {
            for (int i = 0; i < PER_MEMBER; i++) {
                threads.execute(() -> write(member.store()));
            }
        }
    }

    private void write(Store store) {
        try {
            do {
                writeOne(store);
            } while (!stopped.await(pauseMillis, TimeUnit.MILLISECONDS));
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeOne(Store store) throws InterruptedException {
        long number = next.getAndIncrement();
        String key = prefix + number;
        String value = "value " + number;
        try {
            store.put(key, value);
            acknowledge(key, value);
        } catch (IOException refusal) {
            // A broken member does this. The acknowledged writes show whether the cluster still works.
            refused.incrementAndGet();
        }
    }

    private synchronized void acknowledge(String key, String value) {
        acknowledged.put(key, value);
        measurePause();
    }

    private void measurePause() {
        long now = System.nanoTime();
        longestPauseNanos = Math.max(longestPauseNanos, now - lastNanos);
        lastNanos = now;
    }

    /** The writes that have been acknowledged so far. */
    synchronized Map<String, String> acknowledged() {
        return Map.copyOf(acknowledged);
    }

    synchronized int count() {
        return acknowledged.size();
    }

    /** The number of writes that were refused, or got no response in time. They may have taken place. */
    long refused() {
        return refused.get();
    }

    /** The longest time in which no write through any member was acknowledged. */
    synchronized Duration longestPause() {
        return Duration.ofNanos(longestPauseNanos);
    }

    /** Waits until this number of further writes has been acknowledged. */
    void awaitMore(int writes, Duration patience) throws Await.TimedOutException, InterruptedException {
        int enough = count() + writes;
        Await.until(writes + " more writes", patience, () -> count() >= enough);
    }

    /** Lets the writers go on at a quarter of their pace, which leaves the cores to a member that starts. */
    void slowDown() {
        pauseMillis = SLOW_PAUSE_MILLIS;
    }

    /** Stops the writers, and waits for their end. */
    @Override
    public void close() {
        stopped.countDown();
        threads.shutdown();
        try {
            if (!threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("writers have not ended within " + CLOSE_SECONDS + " s");
            }
        } catch (InterruptedException stop) {
            threads.shutdownNow();
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            measurePause();
        }
    }
}
