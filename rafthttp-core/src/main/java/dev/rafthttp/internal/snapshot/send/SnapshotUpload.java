package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.internal.concurrent.Backoff;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.CompressionContexts;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadDigest;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.send.SnapshotClient.Part;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Drives one resumable upload, one request at a time: offers the snapshot to learn the receiver's offset, sends parts
 * from there, and requests completion. After any failure it offers again, with backoff, until the deadline passes.
 * Once the receiver's node holds the snapshot, it polls for the outcome for as long as the receiver confirms that.
 *
 * <p>Thread-safe. The {@link #owner} executor owns the state.
 */
final class SnapshotUpload {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotUpload.class);

    /**
     * Maximum attempts per URL before the first offer is accepted. Kept low, so that Raft quickly learns that a peer is
     * down.
     */
    private static final int MAX_INITIAL_ATTEMPTS = 3;

    /**
     * The maximum deadline extension, as a multiple of the snapshot timeout. The deadline is extended while the
     * receiver reports that it is reading or syncing its file, and while the sender verifies the stored bytes.
     */
    private static final int MAX_EXTENSIONS = 19;

    /**
     * How often data that the receiver has lost is sent again. Resending counts as progress, so the deadline alone would
     * never stop an upload whose data is always lost.
     */
    private static final int MAX_REWINDS = 3;

    private static final long MIN_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The maximum intended duration of a part. It is well below the request timeouts of proxies. */
    private static final long MAX_PART_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The minimum interval between polls while the receiver is still working. */
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int LENGTH_REQUIRED = 411;
    private static final int CONTENT_TOO_LARGE = 413;

    private enum State {
        SENDING,
        COMPLETING,
        /** The receiver's node holds the snapshot. The content is not read again. */
        WAITING,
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
    private final SnapshotRateLimiter rate;
    private final SnapshotClient client;
    private final SnapshotContent content;
    private final Offer offer;
    private final SnapshotDelivery delivery;
    private final Runnable onWaiting;
    private final Consumer<RaftTransportException> fallback;
    private final Executor owner;
    private final PartSize partSize = new PartSize();
    private final Backoff backoff;
    private final Backoff waitPolls;

    private State state = State.SENDING;
    private Completion completion = Completion.NOT_REQUESTED;

    /** The response to the last accepted offer, or null if there has been none. */
    private @Nullable Accepted accepted;

    /** The request in flight. */
    private @Nullable Exchange exchange;

    /** Incremented whenever the current step is abandoned, so that its late events are ignored. */
    private int attempt;

    // The length and the digest of the content that the receiver is known to have. The digest is never modified.
    private long offset;
    private UploadDigest digest = new UploadDigest();

    /** The highest offset that has been written. Exceeding it is progress, even before the part is confirmed. */
    private long maxWritten;

    /** Whether a proxy rejects chunked requests, which rules out compression. */
    private boolean needsLength;

    /** Doubles the response timeout after a timeout, until a part succeeds. */
    private int timeoutMultiplier = 1;

    private Cancellable ticks = Cancellable.NONE;
    private long deadlineNanos;
    private long extensionLeftNanos;
    private int failures;
    private int rewinds;
    private @Nullable RaftTransportException lastError;

    /**
     * @param onWaiting called when the receiver first reports that its node holds the snapshot
     * @param fallback called if the peer does not support uploads. In that case, no data has been read, and the
     *     delivery has not ended
     */
    SnapshotUpload(
            PeerEnvironment environment,
            Peer peer,
            SnapshotRateLimiter rate,
            SnapshotClient client,
            SnapshotContent content,
            Offer offer,
            SnapshotDelivery delivery,
            Runnable onWaiting,
            Consumer<RaftTransportException> fallback) {
        this.environment = environment;
        this.peer = peer;
        this.rate = rate;
        this.client = client;
        this.content = content;
        this.offer = offer;
        this.delivery = delivery;
        this.onWaiting = onWaiting;
        this.fallback = fallback;
        owner = new LimitedExecutor(environment.executor(), 1);
        backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS, environment.random());
        long maxPollNanos = Math.min(SnapshotLimits.MAX_WAIT_POLL_NANOS, timeoutNanos() / 4);
        waitPolls = new Backoff(Math.min(MIN_BACKOFF_NANOS, maxPollNanos), maxPollNanos, environment.random());
    }

    /** Starts the upload, which records its outcome in the delivery. Call once. */
    void start() {
        delivery.abortable(this::abort);
        post(() -> {
            resetDeadline();
            delivery.meter().enter(SnapshotProgress.State.RESUMING);
            ticks = environment.scheduler().repeat(() -> post(this::tick), TICK_NANOS, TICK_NANOS);
            offer();
        });
    }

    private void abort(RaftTransportException cause) {
        post(() -> {
            // The node may hold the snapshot as soon as completion is requested. Until then, the receiver keeps the
            // partial upload for a later attempt.
            boolean mayBeDelivered = state != State.SENDING;
            fail(cause);
            if (mayBeDelivered) {
                // If this request is lost, the receiver ends the wait after its timeout.
                request(new Cancel(id()), response -> {});
                environment
                        .scheduler()
                        .schedule(Objects.requireNonNull(exchange).abort::cancel, responseTimeoutNanos());
            }
        });
    }

    /** Resumes at another URL, because the one in use no longer belongs to the peer. */
    void moved(RaftTransportException cause) {
        post(() -> retry(RetryReason.CONNECTION, cause));
    }

    private void post(Runnable event) {
        owner.execute(() -> {
            try {
                if (state != State.DONE) {
                    event.run();
                }
            } catch (Throwable e) {
                FatalErrors.report(e);
                fail(error(FailureReason.CANNOT_SEND, Failures.brief(e), e));
            }
        });
    }

    /** Returns an executor that ignores its events once the current step has been abandoned. */
    private Executor inThisAttempt() {
        int current = attempt;
        return event -> post(() -> {
            if (attempt == current) {
                event.run();
            }
        });
    }

    private void schedule(long delayNanos, Runnable step) {
        Executor events = inThisAttempt();
        environment.scheduler().schedule(() -> events.execute(step), delayNanos);
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }

    private String id() {
        return Objects.requireNonNull(accepted).id();
    }

    private void offer() {
        request(offer, response -> onAccepted((Accepted) response));
    }

    private void onAccepted(Accepted response) {
        if (completion != Completion.NOT_REQUESTED && response.offset() != content.length()) {
            // Do not upload again, because that could deliver the snapshot twice.
            fail(error(
                    FailureReason.REJECTED,
                    "outcome unknown: the peer lost the upload before confirming completion",
                    null));
            return;
        }
        completion = Completion.NOT_REQUESTED;
        accepted = response;
        delivery.begun();
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BodyWriter.BUFFER_BYTES, response.offset()));
        if (response.offset() > content.length()) {
            discardStored();
        } else if (response.offset() < offset) {
            verify(response, 0, new UploadDigest(), buffer);
        } else {
            verify(response, offset, digest.copy(), buffer);
        }
    }

    /** Hashes the content up to the receiver's offset, and continues from there if the receiver has the same bytes. */
    private void verify(Accepted response, long from, UploadDigest soFar, ByteBuffer buffer) {
        if (from < response.offset()) {
            Executor events = inThisAttempt();
            content.data().execute(() -> {
                soFar.update(content.read(from, response.offset(), buffer));
                events.execute(() -> {
                    extendDeadline();
                    verify(response, from + buffer.limit(), soFar, buffer);
                });
            });
        } else if (soFar.value().equals(response.digest())) {
            continueAt(from, soFar);
        } else {
            discardStored();
        }
    }

    private void discardStored() {
        interrupt(
                RetryReason.DATA_CHANGED,
                error(FailureReason.CANCELED, "the peer's partial upload does not match the snapshot data", null));
        schedule(backoff.nextNanos(), () -> request(new Cancel(id()), response -> offer()));
    }

    private void continueAt(long stored, UploadDigest storedDigest) {
        if (stored < offset && ++rewinds > MAX_REWINDS) {
            giveUp("the peer lost the uploaded data " + rewinds + " times");
            return;
        }
        if (stored > offset) {
            backoff.reset();
            resetDeadline();
        }
        offset = stored;
        digest = storedDigest;
        delivery.meter().resumed(offset);
        if (offset < content.length()) {
            sendPart();
        } else {
            state = State.COMPLETING;
            delivery.meter().enter(SnapshotProgress.State.COMPLETING);
            complete();
        }
    }

    private long partBytes() {
        return Math.min(partSize.bytes(), content.length() - offset);
    }

    private void sendPart() {
        CompressionContexts contexts = environment.memory().compressionContexts();
        List<String> encodings = Objects.requireNonNull(accepted).encodings();
        Optional<Compression> compression = environment
                .config()
                .compression()
                .filter(own -> !needsLength && encodings.contains(own.name()) && contexts.isAvailable())
                .map(contexts::counted);
        delivery.negotiated(true, compression.map(Compression::name));

        long start = now();
        long end = offset + partBytes();
        UploadDigest next = digest.copy();
        // The receiver stores only whole blocks, so they are small at a low rate.
        int blockBytes = rate.pieceBytes((int) Math.min(BodyWriter.BUFFER_BYTES, end - offset));
        PartEncoder encoder = new PartEncoder(environment, delivery, content, end, blockBytes, next, compression);
        BodyWriter body = new BodyWriter(environment, rate, encoder, offset, end, encoder.encodedLength(end - offset));
        request(new Part(id(), offset, body), response -> {
            timeoutMultiplier = 1;
            // A proxy may read a part at once and forward it slowly, so the whole part must fit in the timeouts.
            long timeout = Math.min(responseTimeoutNanos(), timeoutNanos());
            partSize.succeeded(now() - start, Math.min(MAX_PART_NANOS, timeout / 2));
            continueAt(end, next);
        });
    }

    private void complete() {
        if (completion == Completion.NOT_REQUESTED) {
            completion = Completion.REQUESTED;
        }
        request(new Complete(id(), offset, digest.value()), response -> {
            if (response == Status.WAITING) {
                keepWaiting();
            } else {
                stop();
                delivery.delivered();
            }
        });
    }

    private void keepWaiting() {
        completion = Completion.REQUESTED;
        lastError = null;
        backoff.reset();
        resetDeadline();
        schedule(waitPolls.nextNanos(), this::complete);
        if (state != State.WAITING) {
            state = State.WAITING;
            delivery.waiting();
            onWaiting.run();
        }
    }

    // Deadline handling.

    private long timeoutNanos() {
        return environment.config().timers().snapshotTimeout().toNanos();
    }

    private void resetDeadline() {
        deadlineNanos = now() + timeoutNanos();
        extensionLeftNanos = MAX_EXTENSIONS * timeoutNanos();
    }

    private void extendDeadline() {
        long extension = Math.min(now() + timeoutNanos() - deadlineNanos, extensionLeftNanos);
        deadlineNanos += extension;
        extensionLeftNanos -= extension;
    }

    private long responseTimeoutNanos() {
        long streamTimeout = environment.config().timers().streamTimeout().toNanos();
        return timeoutMultiplier * peer.health().detector().closeNanos(streamTimeout);
    }

    private void tick() {
        long idleNanos = exchange == null ? 0 : now() - exchange.startNanos;
        BodyWriter body = bodyInFlight();
        if (body != null) {
            idleNanos = body.idleNanos();
            if (body.position() > maxWritten) {
                maxWritten = body.position();
                resetDeadline();
            } else if (idleNanos < 0) {
                // The deadline pauses while the body waits for the rate limit.
                deadlineNanos += TICK_NANOS;
            }
        }
        if (now() - deadlineNanos > 0) {
            giveUp(
                    state == State.WAITING
                            ? "the peer has not confirmed for " + TimeUnit.NANOSECONDS.toMillis(timeoutNanos())
                                    + " ms that its node holds the snapshot"
                            : "upload stalled and timed out at byte " + offset);
        } else if (idleNanos > responseTimeoutNanos()) {
            timeoutMultiplier = 2;
            retry(RetryReason.TIMEOUT, error(FailureReason.UNREACHABLE, "timed out waiting for a response", null));
        } else {
            delivery.meter().reportIfDue();
        }
    }

    // Failure handling.

    private void onRejected(RejectionReason rejection, RaftTransportException cause) {
        switch (rejection) {
            case CHECKSUM_MISMATCH -> retry(RetryReason.DAMAGED, cause);
            case DIGEST_MISMATCH -> {
                completion = Completion.NOT_REQUESTED;
                offerAgain(RetryReason.DAMAGED, cause);
            }
            case UNKNOWN_UPLOAD, OFFSET_MISMATCH -> offerAgain(RetryReason.UPLOAD_LOST, cause);
            case NOT_RUNNING, NO_NODE, SENDER_NOT_FOUND, TOO_MANY_CONNECTIONS, POST_OUT_OF_MEMORY, SNAPSHOTS_TOO_MANY ->
                retry(RetryReason.BUSY, cause);
            case OUTCOME_UNKNOWN -> {
                // A proxy may have repeated the request, so retry once. If the outcome is still unknown, fail.
                if (completion == Completion.RESPONSE_LOST) {
                    fail(cause);
                } else {
                    retry(RetryReason.CONNECTION, cause);
                }
            }
            default -> {
                delivery.begun();
                // If the response to an earlier completion request was lost, the snapshot may have been delivered
                // despite this rejection.
                if (completion == Completion.RESPONSE_LOST) {
                    fail(cause);
                } else {
                    stop();
                    delivery.rejected(cause);
                }
            }
        }
    }

    private void offerAgain(RetryReason reason, RaftTransportException cause) {
        if (state == State.WAITING) {
            fail(error(
                    FailureReason.REJECTED,
                    "outcome unknown: the peer lost the snapshot while its node held it",
                    cause));
        } else {
            state = State.SENDING;
            retry(reason, cause);
        }
    }

    /**
     * Falls back at once only if the peer itself responded, because a proxy also returns 404 while it has no route to
     * the peer. If a proxy keeps blocking uploads, separate data can still be posted. Inline data then fails, because
     * the proxy's response does not show whether the peer is a sidecar.
     */
    private void onUnsupported(boolean isFromPeer, RaftTransportException cause) {
        if (accepted == null && (isFromPeer || (isLastAttempt() && !offer.inline()))) {
            stop();
            fallback.accept(cause);
        } else {
            retry(RetryReason.CONNECTION, cause);
        }
    }

    private boolean isLastAttempt() {
        return accepted == null
                && failures + 1 >= MAX_INITIAL_ATTEMPTS * peer.urls().urls().size();
    }

    private void onFailed(int status, RaftTransportException cause) {
        needsLength |= status == LENGTH_REQUIRED;
        retry(status == CONTENT_TOO_LARGE ? RetryReason.PART_TOO_LARGE : RetryReason.CONNECTION, cause);
    }

    private void retry(RetryReason reason, RaftTransportException cause) {
        if (isLastAttempt()) {
            delivery.unreachable(cause);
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
        schedule(backoff.nextNanos(), state == State.SENDING ? this::offer : this::complete);
    }

    private void interrupt(RetryReason reason, RaftTransportException cause) {
        lastError = cause;
        BodyWriter body = bodyInFlight();
        if (body != null) {
            switch (reason) {
                case PART_TOO_LARGE -> partSize.tooLarge(partBytes());
                case TIMEOUT -> partSize.timedOut();
                default -> partSize.failed(body.position() - offset);
            }
        }
        abandonStep();
        if (state == State.SENDING) {
            delivery.meter().enter(SnapshotProgress.State.RESUMING);
        }
        delivery.meter().retried(reason, String.valueOf(cause.getMessage()));
        // Warn only about corruption, because outages are logged separately.
        Level level = reason == RetryReason.DAMAGED
                ? Level.WARN
                : delivery.group() == Envelope.NO_GROUP ? Level.INFO : Level.DEBUG;
        // Logs the 1st, 2nd, 4th, 8th failure and so on.
        if (Integer.bitCount(++failures) == 1 && accepted != null) {
            Log.at(
                    level,
                    LOG,
                    "snapshot{} to peer {} interrupted at byte {} ({}): {}; resuming",
                    LogText.ofGroup(delivery.group()),
                    peer.id(),
                    offset,
                    reason.label(),
                    cause.getMessage());
        }
    }

    private RaftTransportException error(FailureReason reason, String problem, @Nullable Throwable cause) {
        String message =
                "cannot send snapshot" + LogText.ofGroup(delivery.group()) + " to peer " + peer.id() + ": " + problem;
        return new PeerException(reason, message, cause);
    }

    private void giveUp(String problem) {
        fail(error(
                FailureReason.UNREACHABLE,
                lastError == null ? problem : problem + "; last error: " + lastError.getMessage(),
                lastError));
    }

    private void fail(RaftTransportException cause) {
        if (state != State.DONE) {
            stop();
            delivery.failed(cause);
        }
    }

    private void stop() {
        state = State.DONE;
        ticks.cancel();
        abandonStep();
    }

    // Requests.

    private void request(UploadRequest request, Consumer<UploadResponse> onSuccess) {
        Exchange next = new Exchange(request, onSuccess);
        exchange = next;
        next.abort = client.request(delivery.url(), request, next);
    }

    private @Nullable BodyWriter bodyInFlight() {
        return exchange != null && exchange.request instanceof Part part ? part.body() : null;
    }

    private void abandonStep() {
        attempt++;
        if (exchange != null) {
            exchange.abort.cancel();
        }
        endExchange();
    }

    private void endExchange() {
        BodyWriter body = bodyInFlight();
        if (body != null) {
            body.close();
        }
        exchange = null;
    }

    /** One request. Passes its outcome to the owner, and repeats it while the receiver is still working. */
    private final class Exchange implements SnapshotClient.Outcome {
        private final UploadRequest request;
        private final Consumer<UploadResponse> onSuccess;
        private final Executor events = inThisAttempt();
        private final long startNanos = now();
        private Cancellable abort = Cancellable.NONE;

        Exchange(UploadRequest request, Consumer<UploadResponse> onSuccess) {
            this.request = request;
            this.onSuccess = onSuccess;
        }

        @Override
        public void responded(UploadResponse response) {
            events.execute(() -> {
                endExchange();
                if (response == Status.PENDING || (response == Status.WAITING && !(request instanceof Complete))) {
                    extendDeadline();
                    schedule(Math.max(0, startNanos + POLL_NANOS - now()), () -> request(request, onSuccess));
                } else {
                    onSuccess.accept(response);
                }
            });
        }

        @Override
        public void rejected(RejectionReason rejection, RaftTransportException cause) {
            events.execute(() -> onRejected(rejection, cause));
        }

        @Override
        public void unsupported(boolean isFromPeer, RaftTransportException cause) {
            events.execute(() -> onUnsupported(isFromPeer, cause));
        }

        @Override
        public void failed(int status, RaftTransportException cause) {
            events.execute(() -> onFailed(status, cause));
        }
    }
}
