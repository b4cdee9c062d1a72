package dev.rafthttp.internal.snapshot;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.snapshot.UploadResponse.Accepted;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.LimitedExecutor;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Drives one resumable upload: offers the snapshot, sends the missing bytes with a {@link PartSender}, and requests
 * completion. After a failure, it aborts all requests and retries the current step with backoff until the deadline
 * passes.
 *
 * <p>Thread-safe. The {@link #owner} executor owns the state. Its tasks hash megabytes of data, so they never run on a
 * caller's thread.
 */
final class SnapshotUpload implements SnapshotTransfer, UploadRequests.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotUpload.class);

    /**
     * Maximum attempts per URL before the first offer is accepted. Kept low, so that Raft quickly learns that a peer is
     * down.
     */
    private static final int MAX_INITIAL_ATTEMPTS = 3;

    /**
     * The maximum deadline extension, as a multiple of the snapshot timeout. The deadline is extended while the
     * receiver reports that it is still working.
     */
    private static final int MAX_EXTENSIONS = 19;

    private static final long MIN_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private enum State {
        OFFERING,
        SENDING,
        COMPLETING,
        DONE
    }

    /** The state of the completion request, which delivers the message to Raft. */
    private enum Completion {
        NOT_REQUESTED,
        REQUESTED,
        RESPONSE_LOST
    }

    private final PeerEnvironment environment;
    private final Peer peer;
    private final SnapshotScheduler.Share pacing;
    private final SnapshotDelivery delivery;
    private final Supplier<Offer> offer;
    private final Consumer<RaftTransportException> fallback;
    private final Executor owner;
    private final UploadBuffer buffer;
    private final UploadWindow window;
    private final UploadRequests requests;
    private final Backoff backoff;
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();

    private State state = State.OFFERING;
    private Completion completion = Completion.NOT_REQUESTED;

    /** Sends the parts for the last accepted offer. Null until an offer has been accepted. */
    private @Nullable PartSender parts;

    private Cancellable ticks = Cancellable.NONE;
    private long deadlineNanos;
    private long extensionLeftNanos;
    private int failures;
    private @Nullable RaftTransportException lastError;

    /**
     * @param fallback called if the peer does not support uploads. In that case, no data has been read and this
     *     transfer never completes
     */
    SnapshotUpload(
            PeerEnvironment environment,
            Peer peer,
            SnapshotScheduler.Share pacing,
            SnapshotClient client,
            Message message,
            SourceReader data,
            boolean inline,
            SnapshotDelivery delivery,
            Consumer<RaftTransportException> fallback) {
        this.environment = environment;
        this.peer = peer;
        this.pacing = pacing;
        this.delivery = delivery;
        this.fallback = fallback;
        // The buffer must hold all parts in flight, plus the next part to send.
        int bufferParts = UploadRequest.MAX_PARTS + 1;
        int maxPartBytes =
                UploadRequest.partBytes(pacing.bufferBytes(environment.memory().maxBytes() / 3) / bufferParts);
        owner = new LimitedExecutor(environment.executor(), 1);
        buffer = new UploadBuffer(message, data, bufferParts * maxPartBytes);
        delivery.chargeBuffer(buffer.capacity());
        window = new UploadWindow(maxPartBytes);
        requests = new UploadRequests(environment, this::post, client, delivery::url, this);
        backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS, environment.random());
        SnapshotMetadata metadata = message.getSnapshot().getMetadata();
        offer = () -> new Offer(delivery.group(), metadata.getTerm(), metadata.getIndex(), buffer.length(), inline);
    }

    @Override
    public CompletionStage<Void> send() {
        post(() -> {
            resetDeadline();
            delivery.meter().enter(SnapshotProgress.State.RESUMING);
            ticks = environment.scheduler().repeat(() -> post(this::tick), TICK_NANOS, TICK_NANOS);
            offer();
        });
        return outcome;
    }

    @Override
    public void end(RaftTransportException cause) {
        post(() -> fail(cause));
    }

    @Override
    public void moved(RaftTransportException cause) {
        post(() -> retry(RetryReason.CONNECTION, cause));
    }

    private void post(Runnable event) {
        owner.execute(() -> {
            try {
                if (state != State.DONE) {
                    long confirmed = buffer.start();
                    event.run();
                    if (state == State.SENDING) {
                        sendParts();
                    }
                    if (buffer.start() > confirmed) {
                        backoff.reset();
                        resetDeadline();
                    }
                }
            } catch (RuntimeException | Error e) {
                FatalErrors.report(e);
                fail(error(Failures.brief(e), e));
            }
        });
    }

    private void offer() {
        state = State.OFFERING;
        requests.send(offer.get(), (response, nanos) -> {
            window.confirmed(0, nanos);
            onAccepted((Accepted) response);
        });
    }

    private void onAccepted(Accepted accepted) {
        if (completion != Completion.NOT_REQUESTED && accepted.offset() != buffer.end()) {
            // Do not upload again, because that could deliver the snapshot twice.
            fail(error("outcome unknown: the peer lost the upload before confirming completion", null));
            return;
        }
        completion = Completion.NOT_REQUESTED;
        delivery.begun();
        if (parts != null) {
            parts.close();
        }
        parts = new PartSender(environment, accepted, buffer, window, pacing, requests, delivery);
        state = State.SENDING;
    }

    private void sendParts() {
        PartSender sender = Objects.requireNonNull(parts);
        switch (sender.advance()) {
            case IN_PROGRESS ->
                buffer.read(this::post, this::onRead, cause -> end(error(String.valueOf(cause.getMessage()), cause)));
            case STORED -> complete();
            case MISMATCH -> {
                interrupt(
                        RetryReason.DATA_CHANGED,
                        error("the peer's partial upload does not match the snapshot data", null));
                requests.schedule(
                        backoff.nextNanos(),
                        () -> requests.send(new Cancel(sender.id()), (response, nanos) -> offer()));
            }
            case CANNOT_REWIND -> fail(errorAfterRetries("cannot rewind the snapshot data to restart the upload"));
        }
    }

    private void onRead() {
        delivery.meter().setTotal(buffer.length());
        resetDeadline();
    }

    private void complete() {
        state = State.COMPLETING;
        if (completion == Completion.NOT_REQUESTED) {
            completion = Completion.REQUESTED;
        }
        delivery.meter().enter(SnapshotProgress.State.COMPLETING);
        String id = Objects.requireNonNull(parts).id();
        requests.send(new Complete(id, buffer.end(), buffer.digestBefore(buffer.end())), (response, nanos) -> {
            stop();
            delivery.delivered();
            outcome.complete(null);
        });
    }

    // Deadline handling.

    private long timeoutNanos() {
        return environment.config().timers().snapshotTimeout().toNanos();
    }

    private void resetDeadline() {
        deadlineNanos = environment.scheduler().nanoTime() + timeoutNanos();
        extensionLeftNanos = MAX_EXTENSIONS * timeoutNanos();
    }

    @Override
    public void pending() {
        long extension =
                Math.min(environment.scheduler().nanoTime() + timeoutNanos() - deadlineNanos, extensionLeftNanos);
        deadlineNanos += extension;
        extensionLeftNanos -= extension;
    }

    private void tick() {
        long streamTimeout = environment.config().timers().streamTimeout().toNanos();
        long responseTimeout = peer.health().detector().closeNanos(streamTimeout);
        if (environment.scheduler().nanoTime() - deadlineNanos > 0) {
            fail(errorAfterRetries("upload stalled and timed out at byte " + buffer.start()));
        } else if (requests.timeOut(responseTimeout)) {
            window.timedOut();
            retry(RetryReason.TIMEOUT, error("timed out waiting for a response", null));
        } else {
            delivery.meter().reportIfDue();
        }
    }

    // Failure handling.

    @Override
    public void rejected(RejectionReason rejection, RaftTransportException cause) {
        switch (rejection) {
            case CHECKSUM_MISMATCH -> retry(RetryReason.DAMAGED, cause);
            case DIGEST_MISMATCH -> {
                completion = Completion.NOT_REQUESTED;
                state = State.OFFERING;
                retry(RetryReason.DAMAGED, cause);
            }
            // BODY_ENCODED can also mean that the upload was lost: a receiver that has restarted with compression
            // disabled rejects a compressed part before it looks up the upload ID.
            case UNKNOWN_UPLOAD, OFFSET_MISMATCH, BODY_ENCODED -> {
                state = State.OFFERING;
                retry(RetryReason.UPLOAD_LOST, cause);
            }
            case NOT_RUNNING, NO_NODE, SENDER_NOT_FOUND, TOO_MANY_CONNECTIONS, POST_OUT_OF_MEMORY, SNAPSHOTS_TOO_MANY ->
                retry(RetryReason.BUSY, cause);
            default -> {
                delivery.begun();
                // If the response to an earlier completion request was lost, the snapshot may have been delivered
                // despite this rejection.
                if (completion != Completion.RESPONSE_LOST) {
                    delivery.rejected(cause);
                }
                fail(cause);
            }
        }
    }

    @Override
    public void unsupported(RaftTransportException cause) {
        if (parts == null) {
            stop();
            fallback.accept(cause);
        } else {
            // The peer has already accepted an offer, so this response probably came from a proxy that has no route
            // while the peer restarts.
            retry(RetryReason.CONNECTION, cause);
        }
    }

    @Override
    public void failed(UploadRequest request, RaftTransportException cause) {
        if (cause instanceof FrameTooLargeException && request instanceof Part part) {
            window.limitParts(part.bytes() / 2);
            retry(RetryReason.PART_TOO_LARGE, cause);
        } else {
            retry(RetryReason.CONNECTION, cause);
        }
    }

    private void retry(RetryReason reason, RaftTransportException cause) {
        if (parts == null
                && failures + 1 >= MAX_INITIAL_ATTEMPTS * peer.urls().urls().size()) {
            fail(cause);
            return;
        }
        interrupt(reason, cause);
        if (reason == RetryReason.CONNECTION || reason == RetryReason.TIMEOUT) {
            if (completion == Completion.REQUESTED) {
                completion = Completion.RESPONSE_LOST;
            }
            delivery.changeUrl();
        }
        requests.schedule(backoff.nextNanos(), state == State.COMPLETING ? this::complete : this::offer);
    }

    private void interrupt(RetryReason reason, RaftTransportException cause) {
        lastError = cause;
        requests.abortAll();
        window.failed();
        if (state != State.COMPLETING) {
            state = State.OFFERING;
            delivery.meter().enter(SnapshotProgress.State.RESUMING);
        }
        delivery.meter().retried(reason, String.valueOf(cause.getMessage()));
        // Warn only about corruption, because outages are logged separately.
        Level level = reason == RetryReason.DAMAGED
                ? Level.WARN
                : delivery.group() == Envelope.NO_GROUP ? Level.INFO : Level.DEBUG;
        // Logs the 1st, 2nd, 4th, 8th failure and so on.
        if (Integer.bitCount(++failures) == 1 && parts != null) {
            LOG.atLevel(level)
                    .log(
                            "snapshot{} to peer {} interrupted at byte {} ({}): {}; resuming",
                            LogText.ofGroup(delivery.group()),
                            peer.id(),
                            buffer.start(),
                            reason.label(),
                            cause.getMessage());
        }
    }

    private RaftTransportException errorAfterRetries(String problem) {
        return error(lastError == null ? problem : problem + "; last error: " + lastError.getMessage(), lastError);
    }

    private RaftTransportException error(String problem, @Nullable Throwable cause) {
        String message =
                "cannot send snapshot" + LogText.ofGroup(delivery.group()) + " to peer " + peer.id() + ": " + problem;
        return new PeerUnreachableException(message, cause);
    }

    private void fail(RaftTransportException cause) {
        if (state != State.DONE) {
            stop();
            delivery.failed(cause);
            outcome.completeExceptionally(cause);
        }
    }

    private void stop() {
        state = State.DONE;
        ticks.cancel();
        requests.abortAll();
        if (parts != null) {
            parts.close();
        }
    }
}
