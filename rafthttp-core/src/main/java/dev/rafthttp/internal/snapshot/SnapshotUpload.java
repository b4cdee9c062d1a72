package dev.rafthttp.internal.snapshot;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.snapshot.UploadResponse.Accepted;
import dev.rafthttp.internal.snapshot.UploadResponse.Status;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.LimitedExecutor;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one snapshot as a resumable upload. Every failure has the same cure: give up the requests in flight, offer the
 * snapshot again, check that the bytes which the receiver has are ours, and go on behind them. That is repeated until
 * nothing has moved for the snapshot timeout.
 *
 * <p>Any thread. The state belongs to {@link #owner}, which hashes megabytes and therefore never runs on a caller's
 * thread. After each event, {@link #advance} does whatever the state calls for.
 */
final class SnapshotUpload implements SnapshotTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotUpload.class);

    /** For each of the peer's URLs, before it has accepted an offer. Raft should soon hear of a peer that is down. */
    private static final int FIRST_TRIES = 3;

    /** If the transfer goes back more often, it will do so for ever. */
    private static final int MAX_REWINDS = 3;

    /** For how many snapshot timeouts a receiver may say that it is still at work. */
    private static final int PENDING_TIMEOUTS = 20;

    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private enum Phase {
        OFFER,
        /** Reads up to the receiver's offset, to compare the digests. */
        MATCH,
        SEND,
        COMPLETE,
        /** Deletes the other data that the receiver has. */
        CANCEL,
        OVER
    }

    private final PeerEnvironment environment;
    private final Scheduler scheduler;
    private final Peer peer;
    private final SnapshotScheduler.Share pacing;
    private final SnapshotClient client;
    private final SnapshotMetadata metadata;
    private final SourceReader data;
    private final boolean inline;
    private final SnapshotDelivery delivery;
    private final SnapshotMeter meter;
    private final Consumer<RaftTransportException> fallback;
    private final Executor owner;
    private final UploadBuffer buffer;
    private final UploadWindow window;
    private final Backoff backoff;
    private final LogLimiter retryLog;
    private final Set<Exchange> inFlight = new LinkedHashSet<>();
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();

    private Phase phase = Phase.OFFER;

    /** The response to the last offer; null until one is accepted. */
    private @Nullable Accepted upload;

    /** Null unless the receiver has the algorithm of this member. */
    private @Nullable PartCompressor compressor;

    /** The offset of the next part. */
    private long sent;

    /** The size of the next part, if the rate limit has counted it already; otherwise 0. */
    private int reserved;

    private boolean isReading;

    /** No request begins until this timer has run. */
    private @Nullable Pause pause;

    /** Whether a request to complete may have arrived, so that Raft may have the message. */
    private boolean mayBeDelivered;

    /** Whether a request to complete has failed without a response from the receiver. */
    private boolean hasUnansweredCompletion;

    private Cancellable ticks = Cancellable.NONE;
    private long progressNanos;
    private long heardNanos;
    private long workNanos;

    /** The highest offset since the last rewind. Only to get beyond it is progress. */
    private long furthest;

    private int patience = 1;
    private int failures;
    private int rewinds;
    private @Nullable RaftTransportException lastError;

    /**
     * @param fallback takes over, with the data untouched, if the peer takes no uploads. This transfer then has no
     *     outcome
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
        this.scheduler = environment.scheduler();
        this.peer = peer;
        this.pacing = pacing;
        this.client = client;
        this.metadata = message.getSnapshot().getMetadata();
        this.data = data;
        this.inline = inline;
        this.delivery = delivery;
        this.meter = delivery.meter();
        this.fallback = fallback;
        // The buffer has the parts in flight, and the next one.
        int parts = UploadRequest.MAX_PARTS + 1;
        int maxPartBytes = UploadRequest.partBytes(
                pacing.bufferBytes(environment.received().maxBytes()) / parts);
        owner = new LimitedExecutor(environment.executor(), 1);
        buffer = new UploadBuffer(message, data.size(), parts * maxPartBytes);
        window = new UploadWindow(maxPartBytes);
        backoff = new Backoff(MIN_PAUSE_NANOS, MAX_PAUSE_NANOS, environment.random());
        retryLog = new LogLimiter(scheduler::nanoTime);
    }

    @Override
    public CompletionStage<Void> send() {
        post(() -> {
            progressed();
            meter.enter(State.RESUMING);
            ticks = scheduler.repeat(() -> post(this::checkTimeouts), TICK_NANOS, TICK_NANOS);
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
        owner.execute(() -> handle(event));
    }

    private void handle(Runnable event) {
        try {
            if (phase != Phase.OVER) {
                event.run();
                advance();
            }
        } catch (RuntimeException | Error e) {
            FatalErrors.report(e);
            fail(error("cannot be sent: " + Failures.brief(e), e));
        }
    }

    private void advance() {
        if (phase == Phase.MATCH) {
            match();
        }
        if (phase == Phase.SEND) {
            sendParts();
        }
        if (phase == Phase.MATCH || phase == Phase.SEND) {
            read();
        } else if (phase != Phase.OVER && pause == null && inFlight.isEmpty()) {
            start(controlRequest(), 0);
        }
    }

    private UploadRequest controlRequest() {
        if (phase == Phase.OFFER) {
            return new Offer(delivery.group(), metadata.getTerm(), metadata.getIndex(), buffer.length(), inline);
        }
        if (phase == Phase.CANCEL) {
            return new Cancel(accepted().id());
        }
        mayBeDelivered = true;
        return new Complete(accepted().id(), buffer.end(), buffer.digestBefore(buffer.end()));
    }

    private Accepted accepted() {
        return Objects.requireNonNull(upload);
    }

    // Reading.

    private void read() {
        if (!isReading && buffer.wantsRead()) {
            isReading = true;
            data.read(
                    buffer.nextRegion(),
                    count -> post(() -> filled(count)),
                    cause -> end(error("was not sent completely: " + cause.getMessage(), cause)));
        }
    }

    private void filled(int count) {
        isReading = false;
        buffer.filled(count);
        meter.setTotal(buffer.length());
        progressed();
    }

    // Resuming.

    private void onAccepted(Accepted accepted) {
        if (mayBeDelivered && accepted.offset() != buffer.end()) {
            // To send it again could deliver it twice.
            fail(error("may or may not have been taken: the peer has lost the upload while it completed it", null));
            return;
        }
        mayBeDelivered = false;
        hasUnansweredCompletion = false;
        upload = accepted;
        delivery.begun();
        window.limitParts(accepted.maxPartBytes());
        Optional<Compression> agreed = environment
                .config()
                .compression()
                .filter(own -> accepted.encodings().contains(own.name()));
        freeCompressor();
        compressor = agreed.map(algorithm -> new PartCompressor(algorithm, scheduler))
                .orElse(null);
        delivery.negotiated(true, agreed.map(Compression::name));
        phase = Phase.MATCH;
    }

    private void match() {
        long offset = accepted().offset();
        if (offset < buffer.start() && (isReading || !rewind())) {
            return;
        }
        while (offset > buffer.end() && buffer.isFull() && !buffer.isAllRead()) {
            buffer.release(buffer.end());
        }
        if (offset <= buffer.end()
                && buffer.digestBefore(offset).equals(accepted().sha256())) {
            resume(offset);
        } else if (offset <= buffer.end() || buffer.isAllRead()) {
            phase = Phase.CANCEL;
            retry(
                    RetryReason.DATA_CHANGED,
                    error("differs from the " + offset + " bytes that the peer has of it", null));
        }
    }

    private boolean canRewind() {
        return buffer.start() == 0 || data.canRewind();
    }

    private boolean rewind() {
        if (!canRewind() || rewinds++ == MAX_REWINDS) {
            String why = canRewind()
                    ? "has begun again " + MAX_REWINDS + " times"
                    : "has to begin again, but its data is a stream";
            fail(error(why + afterLastError(), lastError));
            return false;
        }
        data.rewind();
        buffer.rewind();
        furthest = 0;
        return true;
    }

    private void resume(long offset) {
        if (offset > furthest && failures == 0) {
            LOG.info(
                    "peer {} has {} bytes of the snapshot{} of term {} and index {} already",
                    peer.id(),
                    offset,
                    LogText.ofGroup(delivery.group()),
                    Long.toUnsignedString(metadata.getTerm()),
                    Long.toUnsignedString(metadata.getIndex()));
        }
        reached(offset);
        meter.resumed(offset);
        sent = offset;
        phase = Phase.SEND;
    }

    // Sending.

    private void sendParts() {
        while (pause == null && window.allows(inFlight.size(), sent - buffer.start()) && reserveNext()) {
            Part part = nextPart();
            delivery.wrote(part.bytes());
            start(part, reserved);
            sent += reserved;
            reserved = 0;
        }
        if (buffer.isAllRead() && buffer.start() == buffer.end()) {
            meter.enter(State.COMPLETING);
            phase = Phase.COMPLETE;
        }
    }

    private Part nextPart() {
        List<ByteBuffer> content = buffer.slice(sent, sent + reserved);
        if (compressor == null) {
            return Part.of(accepted().id(), sent, content);
        }
        Part part = compressor.partOf(accepted().id(), sent, content);
        delivery.compressed(reserved, part.bytes());
        pacing.refund(reserved - part.bytes());
        return part;
    }

    private void freeCompressor() {
        if (compressor != null) {
            compressor.close();
            compressor = null;
        }
    }

    /** Decides the size of the next part, and returns whether it may be sent now. */
    private boolean reserveNext() {
        if (reserved > 0) {
            return true;
        }
        int wanted = pacing.pieceBytes(window.partBytes(), 2 * window.roundTripNanos() / UploadRequest.MAX_PARTS);
        long available = buffer.end() - sent;
        // As Nagle's algorithm: a short part goes only while nothing else is in flight.
        if (available == 0 || (available < wanted && !buffer.isAllRead() && !inFlight.isEmpty())) {
            return false;
        }
        reserved = (int) Math.min(wanted, available);
        long wait = pacing.reserve(reserved);
        if (wait > 0) {
            pause = new Pause(wait);
        }
        return wait == 0;
    }

    /** The receiver has everything before an offset. */
    private void reached(long offset) {
        buffer.release(offset);
        if (offset > furthest) {
            furthest = offset;
            backoff.reset();
            progressed();
        }
    }

    private void progressed() {
        progressNanos = scheduler.nanoTime();
        workNanos = progressNanos;
    }

    private final class Pause {
        private final Cancellable timer;

        Pause(long nanos) {
            timer = scheduler.schedule(() -> post(() -> pause = equals(pause) ? null : pause), nanos);
        }
    }

    // Requests.

    private void start(UploadRequest request, int contentBytes) {
        if (inFlight.isEmpty()) {
            heardNanos = scheduler.nanoTime();
        }
        Exchange exchange = new Exchange(request, contentBytes);
        inFlight.add(exchange);
        exchange.abort = client.request(delivery.url(), request, exchange);
    }

    private final class Exchange implements SnapshotClient.Outcome {
        private final UploadRequest request;

        /** Of a part, before compression. */
        private final int contentBytes;

        private final long startNanos = scheduler.nanoTime();
        private Cancellable abort = Cancellable.NONE;

        Exchange(UploadRequest request, int contentBytes) {
            this.request = request;
            this.contentBytes = contentBytes;
        }

        private void ended(Runnable event) {
            post(() -> {
                if (inFlight.remove(this)) {
                    heardNanos = scheduler.nanoTime();
                    event.run();
                }
            });
        }

        @Override
        public void responded(UploadResponse response) {
            long took = scheduler.nanoTime() - startNanos;
            ended(() -> onResponse(request, contentBytes, response, took));
        }

        @Override
        public void refused(Refusal refusal, RaftTransportException cause) {
            ended(() -> onRefusal(refusal, cause));
        }

        @Override
        public void unsupported(RaftTransportException cause) {
            ended(() -> {
                if (upload == null) {
                    stop();
                    fallback.accept(cause);
                } else {
                    // A proxy that has no route while the peer restarts.
                    retry(RetryReason.CONNECTION, cause);
                }
            });
        }

        @Override
        public void failed(RaftTransportException cause) {
            ended(() -> {
                if (cause instanceof FrameTooLargeException && request instanceof Part) {
                    window.limitParts(contentBytes / 2);
                    retry(RetryReason.PART_TOO_LARGE, cause);
                } else {
                    retry(RetryReason.CONNECTION, cause);
                }
            });
        }
    }

    private void onResponse(UploadRequest request, int contentBytes, UploadResponse response, long tookNanos) {
        if (response == Status.PENDING) {
            workNanos = scheduler.nanoTime();
            pause = new Pause(MIN_PAUSE_NANOS);
        } else if (response instanceof Accepted accepted) {
            window.confirmed(0, tookNanos);
            onAccepted(accepted);
        } else if (request instanceof Part part) {
            patience = 1;
            window.confirmed(contentBytes, tookNanos);
            // The receiver appends in order, so it has the parts before this one too.
            long stored = Math.max(buffer.start(), part.offset() + contentBytes);
            meter.add(stored - buffer.start());
            reached(stored);
        } else if (request instanceof Complete) {
            stop();
            delivery.delivered();
            outcome.complete(null);
        } else if (canRewind()) {
            phase = Phase.OFFER;
        } else {
            rewind();
        }
    }

    private void onRefusal(Refusal refusal, RaftTransportException cause) {
        switch (refusal) {
            case CHECKSUM_MISMATCH -> retry(RetryReason.DAMAGED, cause);
            case DIGEST_MISMATCH -> {
                mayBeDelivered = false;
                phase = Phase.OFFER;
                retry(RetryReason.DAMAGED, cause);
            }
            // A receiver that has restarted without compression objects to that first.
            case UNKNOWN_UPLOAD, OFFSET_MISMATCH, BODY_ENCODED -> {
                phase = Phase.OFFER;
                retry(RetryReason.UPLOAD_LOST, cause);
            }
            case NOT_RUNNING, NO_NODE, SENDER_NOT_FOUND, TOO_MANY_CONNECTIONS, POST_OUT_OF_MEMORY, SNAPSHOTS_TOO_MANY ->
                retry(RetryReason.BUSY, cause);
            default -> {
                delivery.begun();
                // A rejected retry says nothing about the request whose response was lost.
                if (!hasUnansweredCompletion) {
                    delivery.refused(cause);
                }
                fail(cause);
            }
        }
    }

    // Failures.

    private void checkTimeouts() {
        long now = scheduler.nanoTime();
        long timeout = environment.config().timers().snapshotTimeout().toNanos();
        long silence = patience
                * peer.stats()
                        .detector()
                        .closeNanos(
                                environment.config().timers().streamTimeout().toNanos());
        if (now - workNanos > timeout || (now - progressNanos) / PENDING_TIMEOUTS > timeout) {
            fail(error(
                    "has made no progress for " + TimeUnit.NANOSECONDS.toMillis(now - progressNanos) + " ms, at byte "
                            + buffer.start() + afterLastError(),
                    lastError));
        } else if (!inFlight.isEmpty() && now - heardNanos > silence) {
            patience = 2;
            window.timedOut();
            retry(
                    RetryReason.TIMEOUT,
                    error("got no response for " + TimeUnit.NANOSECONDS.toMillis(now - heardNanos) + " ms", null));
        } else {
            meter.reportIfDue();
        }
    }

    private void retry(RetryReason reason, RaftTransportException cause) {
        lastError = cause;
        if (++failures >= FIRST_TRIES * peer.urls().urls().size() && upload == null) {
            fail(cause);
            return;
        }
        abortRequests();
        if (reason == RetryReason.CONNECTION || reason == RetryReason.TIMEOUT) {
            hasUnansweredCompletion = mayBeDelivered;
            delivery.changeUrl();
        }
        if (phase == Phase.MATCH || phase == Phase.SEND) {
            phase = Phase.OFFER;
        }
        if (phase != Phase.COMPLETE) {
            meter.enter(State.RESUMING);
        }
        window.failed();
        pause = new Pause(backoff.nextNanos());
        meter.retried(reason, String.valueOf(cause.getMessage()));
        long suppressed = upload == null ? -1 : retryLog.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "the snapshot{} to peer {} was interrupted at byte {} ({}), and is resumed: {}; {} more since the last such line",
                    LogText.ofGroup(delivery.group()),
                    peer.id(),
                    buffer.start(),
                    reason.label(),
                    cause.getMessage(),
                    suppressed);
        }
    }

    private void abortRequests() {
        List<Exchange> aborted = List.copyOf(inFlight);
        inFlight.clear();
        aborted.forEach(exchange -> exchange.abort.cancel());
        reserved = 0;
        if (pause != null) {
            pause.timer.cancel();
        }
    }

    private String afterLastError() {
        return lastError == null ? "" : "; the last error: " + lastError.getMessage();
    }

    private RaftTransportException error(String what, @Nullable Throwable cause) {
        String message = "the snapshot" + LogText.ofGroup(delivery.group()) + " to peer " + peer.id() + " " + what;
        return cause == null ? new PeerUnreachableException(message) : new PeerUnreachableException(message, cause);
    }

    private void fail(RaftTransportException cause) {
        if (phase != Phase.OVER) {
            stop();
            delivery.failed(cause);
            outcome.completeExceptionally(cause);
        }
    }

    private void stop() {
        phase = Phase.OVER;
        ticks.cancel();
        freeCompressor();
        abortRequests();
    }
}
