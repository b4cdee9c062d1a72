package dev.rafthttp.internal.snapshot.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the snapshots of {@code sendSnapshot} to one peer. Corresponds to etcd's {@code snapshotSender}. Each snapshot
 * waits for a transfer slot, and is then {@linkplain SnapshotUpload uploaded}. If the peer does not support uploads,
 * separate data is sent in a {@linkplain SinglePost single post}, and inline data in its message. After an upload, the
 * snapshot waits for the peer's node without occupying a slot. Thread-safe.
 */
public final class SnapshotSender {

    /** The memory that a running transfer needs for its read buffer and one block. */
    private static final int TRANSFER_BYTES = 2 * BodyWriter.BUFFER_BYTES + (8 << 10);

    private final PeerEnvironment environment;
    private final Peer peer;
    private final SnapshotRateLimiter rate;
    private final SnapshotClient client;
    private final RateLimitedLogger fallbackLog;

    /**
     * The group ID of each snapshot whose source is open. An entry is added before the limits are checked, because the
     * check calls listeners and therefore cannot run while the lock is held.
     */
    @GuardedBy("reserved") private final List<Long> reserved = new ArrayList<>();

    /** The snapshots that have not ended, oldest first. */
    @GuardedBy("jobs") private final Map<Job, State> jobs = new LinkedHashMap<>();

    private enum State {
        QUEUED,
        /** Occupies a slot. A group runs one transfer at a time, so that it cannot occupy all of the peer's slots. */
        RUNNING,
        /** The peer's node holds the snapshot. */
        WAITING
    }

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
        SnapshotResult result = new SnapshotResult(onProgress, new CompletableFuture<>());
        Job job;
        try {
            Envelope snapshot = new Envelope(peer.id(), group, message);
            job = new Job(message, source, inline, SnapshotDelivery.begin(peer, snapshot, result, ofGroup, ofAll));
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
        synchronized (jobs) {
            jobs.put(job, State.QUEUED);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        result.outcome().whenComplete((accepted, failure) -> finish(job, () -> Stages.complete(done, failure)));
        job.data.cancelWith(() ->
                job.delivery.abort(PeerException.canceled("the snapshot to peer " + peer.id() + " was canceled")));
        startNext();
        if (peer.isClosed()) {
            close();
        }
        return done.minimalCompletionStage();
    }

    /** Returns the number of slots, which is reduced if all peers together could use over a third of the budget. */
    private long slots() {
        long affordable =
                environment.memory().maxBytes() / 3 / environment.memory().peers() / TRANSFER_BYTES;
        return Math.max(1, Math.min(environment.config().capacities().concurrentSnapshots(), affordable));
    }

    private void startNext() {
        Optional<Job> next;
        synchronized (jobs) {
            List<Job> running = jobsIn(State.RUNNING);
            List<Job> waiting = jobsIn(State.WAITING);
            if (running.size() >= slots() || running.size() + waiting.size() >= SnapshotLimits.MAX_WAITS) {
                return;
            }
            next = jobsIn(State.QUEUED).stream()
                    .filter(job -> running.stream().noneMatch(other -> other.group() == job.group()))
                    // WIRE: if a snapshot is offered again, the receiver withdraws the copy that its node holds.
                    .filter(job -> waiting.stream().noneMatch(other -> other.key.equals(job.key)))
                    .findFirst();
            if (next.isPresent()) {
                jobs.put(next.get(), State.RUNNING);
            }
        }
        next.ifPresent(Job::start);
    }

    private List<Job> jobsIn(State... states) {
        List<State> wanted = List.of(states);
        synchronized (jobs) {
            return jobs.entrySet().stream()
                    .filter(entry -> wanted.contains(entry.getValue()))
                    .map(Map.Entry::getKey)
                    .toList();
        }
    }

    private void beginWait(Job job) {
        synchronized (jobs) {
            jobs.replace(job, State.WAITING);
        }
        startNext();
    }

    /** Frees the slot of a snapshot that has ended, closes its source, and then informs the caller. */
    private void finish(Job job, Runnable completion) {
        synchronized (jobs) {
            jobs.remove(job);
        }
        // On this thread, a long queue of failing snapshots would recurse until the stack overflows.
        environment.executor().execute(this::startNext);
        job.data.close(() -> {
            unreserve(job.group());
            completion.run();
        });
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
        for (Job job : jobsIn(State.values())) {
            job.delivery.abort(
                    PeerException.canceled("peer " + peer.id() + " was removed, or the transport was closed"));
        }
    }

    /**
     * Handles a change of the peer's URLs. Transfers to a removed URL switch to another URL, or fail if they cannot
     * resume.
     */
    public void abortIfUrlRemoved() {
        jobsIn(State.values()).forEach(Job::abortIfUrlRemoved);
    }

    /** One snapshot and its data. Chooses how it travels. */
    private final class Job {
        private final Message message;
        private final SourceReader data;
        private final SnapshotDelivery delivery;
        private final FileSnapshotStore.Key key;
        private final boolean inline;
        private final @Nullable Incarnation addressee = peer.identity().incarnation();

        /** Called when the URL in use no longer belongs to the peer. Only an upload can resume at another one. */
        private volatile Consumer<RaftTransportException> onUrlRemoved = cause -> {};

        Job(Message message, SnapshotSource source, boolean inline, SnapshotDelivery delivery) {
            SnapshotMetadata metadata = message.getSnapshot().getMetadata();
            this.key = new FileSnapshotStore.Key(delivery.group(), metadata.getTerm(), metadata.getIndex());
            this.inline = inline;
            this.message = message;
            this.delivery = delivery;
            this.data = new SourceReader(
                    source,
                    environment.executor(),
                    cause -> delivery.abort(new PeerException(
                            FailureReason.CANNOT_SEND,
                            "failed to send snapshot" + LogText.ofGroup(delivery.group()) + " to peer " + peer.id()
                                    + ": " + cause.getMessage(),
                            cause)));
            delivery.setDataBytes(data.size());
        }

        long group() {
            return delivery.group();
        }

        void start() {
            delivery.chargeBuffer(BodyWriter.BUFFER_BYTES);
            Incarnation current = peer.identity().incarnation();
            if (addressee != null && current != null && !addressee.equals(current)) {
                delivery.failed(PeerException.canceled("cannot send snapshot" + LogText.ofGroup(group()) + " to peer "
                        + peer.id() + ": its Raft node restarted while the snapshot was queued"));
            } else if (peer.dialect() == Dialect.PUSH) {
                run(this::upload);
            } else {
                run(inline ? this::sendAsMessage : this::post);
            }
        }

        /** Handles a peer or proxy that does not support uploads. */
        private void fallBack(RaftTransportException cause) {
            String problem = "peer " + peer.id() + " does not support snapshot uploads (" + cause.getMessage() + ")";
            if (inline) {
                run(this::sendAsMessage);
            } else if (group() != Envelope.NO_GROUP || environment.config().checksums() == Checksums.ON) {
                String need = group() == Envelope.NO_GROUP ? "checksums" : "groups";
                delivery.failed(new PeerException(
                        FailureReason.REJECTED, problem + "; uploads are required for " + need, cause));
            } else {
                fallbackLog.warn(
                        "{}; falling back to a single request without checksums, compression or resume support",
                        problem);
                run(this::post);
            }
        }

        private void run(Runnable transfer) {
            try {
                if (!client.isRunning()) {
                    throw new PeerException(
                            FailureReason.CANNOT_SEND,
                            "cannot send snapshot to peer " + peer.id() + ": transport is not running");
                }
                delivery.pickUrl();
                delivery.abortCause().ifPresentOrElse(delivery::failed, transfer);
            } catch (RaftTransportException e) {
                delivery.failed(e);
            } catch (Throwable e) {
                // Always report the failure, because Raft stops sending to the peer until it learns the snapshot's
                // outcome.
                delivery.failed(new PeerException(
                        FailureReason.CANNOT_SEND,
                        "cannot start snapshot transfer to peer " + peer.id() + ": " + Failures.brief(e),
                        e));
            }
        }

        private void upload() {
            SnapshotContent content = SnapshotContent.ofUpload(message, data);
            Offer offer = new Offer(group(), message.getTerm(), key.term(), key.index(), content.length(), inline);
            SnapshotUpload upload = new SnapshotUpload(
                    environment, peer, rate, client, content, offer, delivery, () -> beginWait(this), this::fallBack);
            onUrlRemoved = upload::moved;
            upload.start();
        }

        private void post() {
            onUrlRemoved = delivery::abort;
            SnapshotContent content = SnapshotContent.ofPost(message, data);
            // WIRE: like etcd, use chunked encoding even if the size is known. If the data turns out to have the wrong
            // size, the request can then be aborted before the receiver sees a complete body.
            BodyWriter body = new BodyWriter(environment, rate, content.asBody(), 0, content.length(), -1);
            delivery.negotiated(false, Optional.empty());
            delivery.meter().resumed(0);
            client.post(delivery.url(), body, new SinglePost(peer.id(), delivery));
        }

        /** Puts inline data back into its MsgSnap, and queues that like any other message. */
        private void sendAsMessage() {
            onUrlRemoved = delivery::abort;
            // Replace the abort handler of an upload that has fallen back to this.
            delivery.abortable(delivery::failed);
            long bytes = data.size() + message.getSerializedSize();
            int limit = environment.config().maxMessageBytes();
            if (bytes > limit) {
                delivery.dropped(
                        DropReason.TOO_LARGE,
                        new FrameTooLargeException("MsgSnap of " + bytes + " bytes exceeds the limit of " + limit
                                + " bytes for a peer that is not a sidecar; send the data separately"));
                return;
            }
            data.execute(() -> {
                try {
                    delivery.sendAsMessage(withData());
                } catch (MemoryLimitException e) {
                    delivery.dropped(DropReason.MEMORY_LIMIT, e);
                }
            });
        }

        private Message withData() throws IOException {
            // The queue charges for the message once it is loaded.
            try (Quota.Charge charge = environment.memory().snapshots().open()) {
                charge.reserve(data.size());
                ByteString all = data.readAll();
                Message.Builder whole = message.toBuilder();
                if (!all.isEmpty()) {
                    whole.getSnapshotBuilder().setData(all);
                }
                return whole.build();
            }
        }

        void abortIfUrlRemoved() {
            if (!delivery.isUrlListed()) {
                onUrlRemoved.accept(PeerException.canceled("peer " + peer.id() + " is no longer at " + delivery.url()));
            }
        }
    }
}
