package dev.rafthttp.internal.snapshot.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends snapshots and their data to one peer. Corresponds to etcd's {@code snapshotSender}. Each snapshot is queued,
 * then transferred as a resumable upload. If the peer does not support that, separate data is sent in a single post, and
 * inline data in its message. After an upload, the snapshot waits for the peer's node without occupying a transfer slot.
 * Thread-safe.
 */
public final class SnapshotSender {

    /** The memory that a running transfer needs for its read buffer and one block. */
    private static final int TRANSFER_BYTES = 2 * BodyWriter.BUFFER_BYTES + (8 << 10);

    private final PeerEnvironment environment;
    private final Peer peer;
    private final SnapshotRateLimiter rate;
    private final SnapshotClient client;
    private final RateLimitedLogger fallbackLog;
    private final Set<Job> inFlight = new CopyOnWriteArraySet<>();

    /**
     * The group ID of each snapshot that is in flight or being admitted. Guarded by the list's monitor. A snapshot's
     * entry is added before the limits are checked, because the check calls listeners and therefore cannot run while
     * the lock is held.
     */
    @GuardedBy("reserved") private final List<Long> reserved = new ArrayList<>();

    /**
     * The running transfers by group. Each group has one at a time, so that it cannot occupy all of the peer's slots.
     * The map's monitor also guards {@link #queued} and {@link #waiting}.
     */
    @GuardedBy("running") private final Map<Long, Job> running = new HashMap<>();

    @GuardedBy("running") private final Set<Job> queued = new LinkedHashSet<>();

    /** The snapshots that the peer's node holds. */
    @GuardedBy("running") private final Map<FileSnapshotStore.Key, Job> waiting = new HashMap<>();

    public SnapshotSender(PeerEnvironment environment, Peer peer, SnapshotRateLimiter rate, SnapshotClient client) {
        this.environment = environment;
        this.peer = peer;
        this.rate = rate;
        fallbackLog = new RateLimitedLogger(SnapshotSender.class, environment.scheduler()::nanoTime);
        this.client = client;
    }

    /** Implements {@code PeerManager.sendSnapshot}. */
    public CompletionStage<Void> send(
            long group, Message message, SnapshotSource source, boolean inline, Consumer<SnapshotProgress> onProgress) {
        int ofGroup;
        int ofAll;
        synchronized (reserved) {
            ofGroup = Collections.frequency(reserved, group);
            ofAll = reserved.size();
            reserved.add(group);
        }
        Job job;
        try {
            job = new Job(
                    message, source, inline, onProgress, SnapshotDelivery.begin(peer, group, message, ofGroup, ofAll));
        } catch (RaftTransportException e) {
            unreserve(group);
            // Closing the source may block, and a peer that is down must not block the caller.
            return peer.isClosed()
                    ? unsent(source, e)
                    : CompletableFuture.supplyAsync(
                                    () -> SnapshotSender.<Void>unsent(source, e), environment.executor())
                            .thenCompose(failed -> failed);
        } catch (Throwable e) {
            unreserve(group);
            throw e;
        }
        synchronized (running) {
            queued.add(job);
            inFlight.add(job);
        }
        job.data.cancelWith(() -> {
            if (inFlight.contains(job)) {
                job.end(PeerException.canceled("the snapshot to peer " + peer.id() + " was canceled"));
            }
        });
        startNext();
        if (peer.isClosed()) {
            close();
        }
        return job.outcome.minimalCompletionStage();
    }

    /** Returns the number of slots, which is reduced if all peers together could use over a third of the budget. */
    private long slots() {
        long affordable =
                environment.memory().maxBytes() / 3 / environment.memory().peers() / TRANSFER_BYTES;
        return Math.max(1, Math.min(environment.config().capacities().concurrentSnapshots(), affordable));
    }

    @SuppressWarnings("GuardedBy") // The stream runs with the lock held.
    private void startNext() {
        Optional<Job> next;
        synchronized (running) {
            if (running.size() >= slots() || running.size() + waiting.size() >= SnapshotLimits.MAX_WAITS) {
                return;
            }
            // WIRE: another offer of a waiting snapshot would withdraw it.
            next = queued.stream()
                    .filter(job -> !running.containsKey(job.group()) && !waiting.containsKey(job.key))
                    .findFirst();
            next.ifPresent(job -> {
                queued.remove(job);
                running.put(job.group(), job);
            });
        }
        next.ifPresent(Job::start);
    }

    private void beginWait(Job job) {
        synchronized (running) {
            running.remove(job.group(), job);
            waiting.put(job.key, job);
        }
        startNext();
    }

    private void release(Job job) {
        synchronized (running) {
            waiting.remove(job.key, job);
            running.remove(job.group(), job);
        }
        startNext();
    }

    private void unreserve(long group) {
        synchronized (reserved) {
            reserved.remove(Long.valueOf(group));
        }
    }

    /** Closes the source of a snapshot that will not be sent, and returns a failed stage. */
    public static <T> CompletionStage<T> unsent(SnapshotSource source, RaftTransportException cause) {
        new GuardedSource(source).close();
        return CompletableFuture.failedStage(cause);
    }

    /** Fails the snapshots in flight. Call after closing the peer, so that no new ones start. */
    public void close() {
        inFlight.forEach(job ->
                job.end(PeerException.canceled("peer " + peer.id() + " was removed, or the transport was closed")));
    }

    /**
     * Handles a change of the peer's URLs. Transfers to a removed URL switch to another URL, or fail if they cannot
     * resume.
     */
    public void abortIfUrlRemoved() {
        inFlight.forEach(Job::abortIfUrlRemoved);
    }

    /** Tracks one snapshot from queueing to completion. */
    private final class Job {
        private final Message message;
        private final SourceReader data;
        private final SnapshotDelivery delivery;
        private final FileSnapshotStore.Key key;
        private final boolean inline;
        private final Consumer<SnapshotProgress> onProgress;
        private final @Nullable Incarnation addressee = peer.identity().incarnation();
        private final CompletableFuture<Void> outcome = new CompletableFuture<>();
        private final AtomicBoolean isFinished = new AtomicBoolean();

        @GuardedBy("this") private @Nullable SnapshotTransfer transfer;

        @GuardedBy("this") private @Nullable RaftTransportException endCause;

        Job(
                Message message,
                SnapshotSource source,
                boolean inline,
                Consumer<SnapshotProgress> onProgress,
                SnapshotDelivery delivery) {
            SnapshotMetadata metadata = message.getSnapshot().getMetadata();
            this.key = new FileSnapshotStore.Key(delivery.group(), metadata.getTerm(), metadata.getIndex());
            this.inline = inline;
            this.onProgress = onProgress;
            this.message = message;
            this.delivery = delivery;
            this.data = new SourceReader(
                    source,
                    environment.executor(),
                    cause -> end(new PeerException(
                            FailureReason.CANNOT_SEND,
                            "failed to send snapshot" + LogText.ofGroup(delivery.group()) + " to peer " + peer.id()
                                    + ": " + cause.getMessage(),
                            cause)));
            delivery.setDataBytes(data.size());
            delivery.meter().observe(onProgress);
        }

        long group() {
            return delivery.group();
        }

        void start() {
            delivery.chargeBuffer(BodyWriter.BUFFER_BYTES);
            Incarnation current = peer.identity().incarnation();
            if (addressee != null && current != null && !addressee.equals(current)) {
                fail(PeerException.canceled("cannot send snapshot" + LogText.ofGroup(group()) + " to peer " + peer.id()
                        + ": its Raft node restarted while the snapshot was queued"));
            } else if (peer.dialect() == Dialect.PUSH) {
                run(this::newUpload);
            } else if (inline) {
                sendWhole();
            } else {
                post();
            }
        }

        private SnapshotTransfer newUpload() {
            SnapshotContent content = SnapshotContent.ofUpload(message, data);
            Offer offer = new Offer(group(), message.getTerm(), key.term(), key.index(), content.length(), inline);
            return new SnapshotUpload(
                    environment, peer, rate, client, content, offer, delivery, () -> beginWait(this), this::fallBack);
        }

        /** Handles a peer or proxy that does not support uploads. */
        private void fallBack(RaftTransportException cause) {
            if (inline) {
                sendWhole();
                return;
            }
            String problem = "peer " + peer.id() + " does not support snapshot uploads (" + cause.getMessage() + ")";
            if (group() != Envelope.NO_GROUP || environment.config().checksums() == Checksums.ON) {
                String need = group() == Envelope.NO_GROUP ? "checksums" : "groups";
                fail(new PeerException(FailureReason.REJECTED, problem + "; uploads are required for " + need, cause));
                return;
            }
            fallbackLog.warn(
                    "{}; falling back to a single request without checksums, compression or resume support", problem);
            post();
        }

        private void sendWhole() {
            Envelope snapshot = new Envelope(peer.id(), group(), message);
            run(() -> new WholeSnapshot(environment, peer, snapshot, data, delivery, onProgress));
        }

        private void post() {
            delivery.negotiated(false, Optional.empty());
            run(() -> {
                SnapshotContent content = SnapshotContent.ofPost(message, data);
                return client.post(
                        new BodyWriter(environment.scheduler(), rate, delivery, content, 0, content.length(), null),
                        delivery);
            });
        }

        private void run(Supplier<SnapshotTransfer> factory) {
            try {
                if (!client.isRunning()) {
                    throw new PeerException(
                            FailureReason.CANNOT_SEND,
                            "cannot send snapshot to peer " + peer.id() + ": transport is not running");
                }
                delivery.pickUrl();
                adopt(factory.get())
                        .send()
                        .whenComplete((done, failure) -> finish(
                                failure == null
                                        ? () -> outcome.complete(null)
                                        : () -> outcome.completeExceptionally(Failures.cause(failure))));
            } catch (RaftTransportException e) {
                fail(e);
            } catch (Throwable e) {
                // Always report the failure, because Raft stops sending to the peer until it learns the snapshot's
                // outcome.
                fail(new PeerException(
                        FailureReason.CANNOT_SEND,
                        "cannot start snapshot transfer to peer " + peer.id() + ": " + Failures.brief(e),
                        e));
            }
        }

        private synchronized SnapshotTransfer adopt(SnapshotTransfer next) {
            if (endCause != null) {
                throw endCause;
            }
            transfer = next;
            return next;
        }

        void end(RaftTransportException cause) {
            SnapshotTransfer current;
            synchronized (this) {
                endCause = cause;
                current = transfer;
            }
            if (current == null) {
                fail(cause);
            } else {
                current.end(cause);
            }
        }

        void abortIfUrlRemoved() {
            SnapshotTransfer current;
            synchronized (this) {
                current = transfer;
            }
            if (current != null && !delivery.isUrlListed()) {
                current.moved(PeerException.canceled("peer " + peer.id() + " is no longer at " + delivery.url()));
            }
        }

        /** Fails a snapshot that has no running transfer. */
        private void fail(RaftTransportException cause) {
            delivery.failed(cause);
            finish(() -> outcome.completeExceptionally(cause));
        }

        /** Only the first call counts, because a snapshot can be ended repeatedly, and while it is starting. */
        private void finish(Runnable completion) {
            if (isFinished.getAndSet(true)) {
                return;
            }
            synchronized (running) {
                queued.remove(this);
            }
            // Release the slot asynchronously. Releasing it starts the next snapshot, so a long queue of failing
            // snapshots would otherwise recurse until the stack overflows.
            environment.executor().execute(() -> release(this));
            data.close(() -> {
                if (inFlight.remove(this)) {
                    unreserve(group());
                }
                completion.run();
            });
        }
    }
}
