package dev.rafthttp.bench.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * Sends writes to one member at a fixed interval, to each group in turn, and never retries one. It does not wait for
 * responses, because a lost request would then make the pause as long as the client's timeout.
 *
 * <p>Its own thread sends the requests and owns their list. Only one other thread may call the methods.
 */
final class RequestStream implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(10);

    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private final int groups;
    private final IntFunction<CompletableFuture<Boolean>> write;
    private final List<CompletableFuture<Request>> requests = new ArrayList<>();
    private final Future<?> schedule;
    private int nextGroup;

    /** A completed request. */
    record Request(int group, long sentNanos, long completedNanos, boolean hasSucceeded) {}

    /** @param write writes to a group, and completes within a timeout with whether that has succeeded */
    RequestStream(int groups, IntFunction<CompletableFuture<Boolean>> write) {
        this.groups = groups;
        this.write = write;
        schedule = sender.scheduleWithFixedDelay(this::send, 0, INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void send() {
        int group = nextGroup;
        nextGroup = (group + 1) % groups;
        long sent = System.nanoTime();
        // Keep an exception in the future, where drain finds it. The executor would silently end the schedule.
        requests.add(CompletableFuture.completedFuture(group)
                .thenCompose(write::apply)
                .thenApply(hasSucceeded -> new Request(group, sent, System.nanoTime(), hasSucceeded)));
    }

    /**
     * Waits for the requests sent so far and discards them, repeatedly until all have succeeded. Otherwise the backlog
     * of a member that has just started would time out during the restart, and count against it.
     */
    void endWarmUp() {
        long start = System.nanoTime();
        while (!drain().stream().allMatch(Request::hasSucceeded)) {
            if (System.nanoTime() - start > Cluster.TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "requests still fail after a warm-up of " + Cluster.TIMEOUT.toSeconds() + " s");
            }
        }
    }

    /** Stops sending, and waits for the requests in flight. */
    Disruption finish() {
        schedule.cancel(false);
        List<Request> completed = drain();
        return summarize(completed, System.nanoTime());
    }

    /** Removes the requests sent so far from the list, and returns them once they have completed. */
    private List<Request> drain() {
        return CompletableFuture.supplyAsync(this::removeAll, sender).join().stream()
                .map(CompletableFuture::join)
                .toList();
    }

    private List<CompletableFuture<Request>> removeAll() {
        List<CompletableFuture<Request>> sent = List.copyOf(requests);
        requests.clear();
        return sent;
    }

    /**
     * Computes the pause and counts the failures.
     *
     * @param requests in the order in which they were sent
     * @param endNanos ends a pause that no successful request follows
     */
    static Disruption summarize(List<Request> requests, long endNanos) {
        Map<Integer, Long> nextSuccess = new HashMap<>();
        long pause = 0;
        long failed = 0;
        for (int i = requests.size() - 1; i >= 0; i--) {
            Request request = requests.get(i);
            if (request.hasSucceeded) {
                nextSuccess.merge(request.group, request.completedNanos, Math::min);
            } else {
                failed++;
            }
            pause = Math.max(pause, nextSuccess.getOrDefault(request.group, endNanos) - request.sentNanos);
        }
        return new Disruption(Duration.ofNanos(pause), failed);
    }

    @Override
    public void close() {
        sender.shutdownNow();
    }
}
