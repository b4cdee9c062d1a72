package dev.rafthttp.internal.snapshot;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.snapshot.UploadResponse.Status;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * Tracks the outstanding requests and timers of one upload, so that they can be aborted together. Confined to the
 * upload's executor.
 */
final class UploadRequests {
    /**
     * The minimum interval between polls while the receiver is still working. It has no effect with a rafthttp
     * receiver, which already delays each response by the maximum polling interval.
     */
    private static final long MIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Receives all request outcomes other than success; see {@link SnapshotClient.Outcome}. */
    interface Listener {
        /** Called when the receiver is still working. The request will be repeated. */
        void pending();

        void rejected(RejectionReason rejection, RaftTransportException cause);

        void unsupported(RaftTransportException cause);

        void failed(UploadRequest request, RaftTransportException cause);
    }

    private final Scheduler scheduler;
    private final Executor owner;
    private final SnapshotClient client;
    private final Supplier<URI> url;
    private final Listener listener;
    private final Backoff polls;

    /**
     * The pending requests and timers. Aborting removes the entries, so that late responses and timer events are
     * ignored.
     */
    private final Map<Object, Cancellable> outstanding = new LinkedHashMap<>();

    private int inFlight;
    private long lastActivityNanos;
    private int timeoutMultiplier = 1;

    UploadRequests(
            PeerEnvironment environment, Executor owner, SnapshotClient client, Supplier<URI> url, Listener listener) {
        this.scheduler = environment.scheduler();
        this.owner = owner;
        this.client = client;
        this.url = url;
        this.listener = listener;
        this.polls = new Backoff(MIN_POLL_NANOS, MAX_POLL_NANOS, environment.random());
    }

    int inFlight() {
        return inFlight;
    }

    /** @param succeeded receives the response and the request's duration in nanoseconds */
    void send(UploadRequest request, ObjLongConsumer<UploadResponse> succeeded) {
        long start = scheduler.nanoTime();
        if (inFlight++ == 0) {
            lastActivityNanos = start;
        }
        SnapshotClient.Outcome outcome = new SnapshotClient.Outcome() {
            @Override
            public void responded(UploadResponse response) {
                long nanos = scheduler.nanoTime() - start;
                ended(() -> {
                    if (response == Status.PENDING) {
                        listener.pending();
                        schedule(Math.max(0, polls.nextNanos() - nanos), () -> send(request, succeeded));
                    } else {
                        timeoutMultiplier = request instanceof Part ? 1 : timeoutMultiplier;
                        succeeded.accept(response, nanos);
                    }
                });
            }

            @Override
            public void rejected(RejectionReason rejection, RaftTransportException cause) {
                ended(() -> listener.rejected(rejection, cause));
            }

            @Override
            public void unsupported(RaftTransportException cause) {
                ended(() -> listener.unsupported(cause));
            }

            @Override
            public void failed(RaftTransportException cause) {
                ended(() -> listener.failed(request, cause));
            }

            private void ended(Runnable event) {
                post(this, () -> {
                    inFlight--;
                    lastActivityNanos = scheduler.nanoTime();
                    event.run();
                });
            }
        };
        outstanding.put(outcome, client.request(url.get(), request, outcome));
    }

    void schedule(long delayNanos, Runnable event) {
        Object key = new Object();
        outstanding.put(key, scheduler.schedule(() -> post(key, event), delayNanos));
    }

    private void post(Object key, Runnable event) {
        owner.execute(() -> {
            if (outstanding.remove(key) != null) {
                event.run();
            }
        });
    }

    /** Returns whether the requests in flight have timed out. If so, the timeout is doubled until a part succeeds. */
    boolean timeOut(long timeoutNanos) {
        boolean isExpired = inFlight > 0 && scheduler.nanoTime() - lastActivityNanos > timeoutMultiplier * timeoutNanos;
        timeoutMultiplier = isExpired ? 2 : timeoutMultiplier;
        return isExpired;
    }

    void abortAll() {
        outstanding.values().forEach(Cancellable::cancel);
        outstanding.clear();
        inFlight = 0;
    }
}
