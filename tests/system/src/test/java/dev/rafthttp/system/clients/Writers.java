package dev.rafthttp.system.clients;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Runs one writer per member and records the longest gap between acknowledged writes. */
final class Writers implements AutoCloseable {
    private static final long INTERVAL_MILLIS = 5;

    private final ScheduledExecutorService threads;
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();

    // Guarded by this.
    private final List<String> acknowledged = new ArrayList<>();
    private long lastNanos;
    private long longestPauseNanos;

    Writers(List<RaftMember> members) {
        threads = Executors.newScheduledThreadPool(members.size());
        for (RaftMember member : members) {
            var unused = threads.scheduleWithFixedDelay(() -> write(member), 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void write(RaftMember member) {
        String key = "key-" + keys.incrementAndGet();
        try {
            if (member.request("PUT", "/kv/" + key, "value").statusCode() == 200) {
                acknowledge(key);
            } else {
                failed.incrementAndGet();
            }
        } catch (IOException e) {
            // The write was not acknowledged, so the store is allowed to lose it.
            failed.incrementAndGet();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void acknowledge(String key) {
        long now = System.nanoTime();
        if (!acknowledged.isEmpty()) {
            longestPauseNanos = Math.max(longestPauseNanos, now - lastNanos);
        }
        lastNanos = now;
        acknowledged.add(key);
    }

    synchronized List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    long failed() {
        return failed.get();
    }

    /** Waits for 50 more acknowledged writes. */
    void awaitProgress() {
        int before = acknowledged().size();
        await("writes").atMost(RaftMember.TIMEOUT).until(() -> acknowledged().size() >= before + 50);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    @Override
    public synchronized String toString() {
        return acknowledged.size() + " acknowledged writes, " + failed + " failed, longest pause "
                + TimeUnit.NANOSECONDS.toMillis(longestPauseNanos) + " ms";
    }
}
