package dev.rafthttp.internal.snapshot.receive;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving side of one upload. Responds to its requests, and delivers the snapshot. Confined to the executor of
 * {@link Uploads}, which never waits for the disk: a request is held while the {@link UploadWriter} works on it.
 */
final class InboundUpload {
    private static final Logger LOG = LoggerFactory.getLogger(InboundUpload.class);

    /**
     * The maximum time that a response is delayed while background work is in progress. This is well below the timeouts
     * of senders and proxies.
     */
    private static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * The maximum delay while the node holds the snapshot. It is short, because each held request occupies a
     * connection.
     */
    private static final long WAIT_HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private enum Phase {
        /** The writer waits for the file, loads it, or makes room for an offer. */
        ACCEPTING,
        OPEN,
        /** The writer compares the content with a completion request. */
        VERIFYING,
        /** A background thread deletes the group's abandoned files, and syncs and renames this one. */
        COMPLETING,
        /** The node holds the snapshot. */
        WAITING,
        /** The result is known, but is withheld until the file's space is free for the sender's next attempt. */
        DELETING,
        ENDED
    }

    private final PeerEnvironment environment;
    private final Executor owner;
    private final StagingDirectory directory;
    private final Peer sender;
    private final long group;
    private final long term;
    private final long index;
    private final Attachment attachment;

    /** The writer uses the file until the content is verified, and {@link #handOver} from then on. */
    private final StagedFile file;

    private final UploadWriter writer;
    private final SnapshotMeter meter;
    private final Consumer<InboundUpload> onVerified;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private Phase phase = Phase.OPEN;
    private String id = "";
    private boolean inline;
    private volatile long lastRequestNanos;

    /** The sender's term in its latest offer, or 0 if unknown. A reelected sender resumes with a higher one. */
    private long senderTerm;

    /** Whether the sender canceled during completion. It sends that request only once, so it must be remembered. */
    private boolean isCanceled;

    /** The snapshot that the node holds. It remains set after a canceled upload has ended, until the node responds. */
    private @Nullable StagedSnapshot delivered;

    /** The request that is waiting for the current phase to end. */
    private @Nullable HeldRequest held;

    /** The final result, which is sent in response to any request that arrives after the upload has ended. */
    private UploadResponse result = Status.PENDING;

    /** A response that is ready, and is sent when its request is dispatched again or the sender retries it. */
    private @Nullable Prepared prepared;

    /**
     * @param getsResult whether the request receives the upload's result if the upload ends while it is held. True for
     *     an offer, because dispatching it again would start a new upload that fails in the same way
     */
    private record HeldRequest(Runnable repeat, Consumer<UploadResponse> responder, boolean getsResult) {}

    private record Prepared(UploadRequest request, UploadResponse response) {}

    /**
     * Claims the partial file. The offer must be {@linkplain #handle handled} next.
     *
     * @param onVerified called when the content has matched its digest, before the snapshot is delivered
     */
    InboundUpload(
            PeerEnvironment environment,
            Executor owner,
            StagingDirectory directory,
            Peer sender,
            Offer offer,
            Consumer<InboundUpload> onVerified)
            throws IOException {
        this.environment = environment;
        this.owner = owner;
        this.directory = directory;
        this.sender = sender;
        this.onVerified = onVerified;
        group = offer.group();
        term = offer.term();
        index = offer.index();
        attachment = environment.node().attachment();
        file = directory.claim(directory.pathOf(sender.id(), offer));
        meter = sender.stats().newSnapshotMeter(Direction.INBOUND, group, term, index);
        meter.enter(State.RESUMING);
        writer = new UploadWriter(environment, file, sender, meter, cause -> ifIncomplete(() -> failOnDisk(cause)));
    }

    /** Returns the ID of the last accepted offer, or an empty string. */
    String id() {
        return id;
    }

    Peer sender() {
        return sender;
    }

    long group() {
        return group;
    }

    long senderTerm() {
        return senderTerm;
    }

    void setSenderTerm(long latest) {
        senderTerm = latest;
    }

    /** Returns whether this upload was offered in a later term. Returns false if either is 0, which means unknown. */
    boolean isFromLaterTermThan(long otherTerm) {
        return otherTerm != 0 && Long.compareUnsigned(senderTerm, otherTerm) > 0;
    }

    /**
     * Returns whether this upload makes another one of its group obsolete. Compares the senders' terms first, and
     * then the snapshots' indexes. If both are equal, neither upload is obsolete, because MicroRaft's members send the
     * chunks of one snapshot in parallel.
     */
    boolean obsoletes(InboundUpload other) {
        return group == other.group
                && !other.isFromLaterTermThan(senderTerm)
                && (isFromLaterTermThan(other.senderTerm) || Long.compareUnsigned(index, other.index) > 0);
    }

    /** Returns whether the upload still owns its partial file. */
    boolean isTransferring() {
        return isIncomplete() || phase == Phase.COMPLETING;
    }

    /** Returns whether the upload has ended, or is only deleting its file. */
    boolean hasResult() {
        return phase == Phase.DELETING || phase == Phase.ENDED;
    }

    /** Returns whether the node holds the snapshot, and the sender is presumed to be waiting for the outcome. */
    boolean isWaiting() {
        return phase == Phase.WAITING;
    }

    boolean isHeldByNode() {
        return delivered != null;
    }

    /** Returns whether the upload has not ended, and was offered for this partial file. */
    boolean uses(Path other) {
        return !hasResult() && file.path().equals(other);
    }

    /**
     * Returns the time since the last request. Returns -1 while the upload is being completed, because the idle
     * timeout does not apply in that phase.
     */
    long idleNanos() {
        return phase == Phase.COMPLETING ? -1 : environment.scheduler().nanoTime() - lastRequestNanos;
    }

    /**
     * Handles a request for this upload.
     *
     * @param repeat dispatches the request again if it had to wait for the current phase to end
     */
    void handle(UploadRequest request, Consumer<UploadResponse> responder, Runnable repeat) {
        lastRequestNanos = environment.scheduler().nanoTime();
        if (request instanceof PartData data) {
            onPartData(data, responder);
        } else if (phase != Phase.DELETING && prepared != null && prepared.request.equals(request)) {
            responder.accept(collect(prepared));
        } else if (phase == Phase.ENDED) {
            responder.accept(result);
        } else if (request instanceof Cancel && isWaiting()) {
            abandon();
            responder.accept(Status.DONE);
        } else {
            if (request instanceof Cancel && isIncomplete()) {
                end(lost(), true);
                prepared = new Prepared(request, Status.DONE);
            } else if (request instanceof Offer offer && phase == Phase.OPEN) {
                accept(offer);
            } else if (request instanceof Complete complete && phase == Phase.OPEN) {
                verify(complete);
            }
            isCanceled |= request instanceof Cancel;
            hold(new HeldRequest(repeat, responder, request instanceof Offer && isIncomplete()));
        }
    }

    static Rejection lost() {
        return Rejection.explained(RejectionReason.UNKNOWN_UPLOAD, "upload has ended or was superseded by a new offer");
    }

    /** Continues after the writer's work, unless the upload has ended meanwhile. May be called from any thread. */
    private void ifIncomplete(Runnable step) {
        owner.execute(() -> {
            if (isIncomplete()) {
                step.run();
            }
        });
    }

    private void accept(Offer offer) {
        prepared = null;
        phase = Phase.ACCEPTING;
        writer.accept(
                offer,
                accepted -> ifIncomplete(() -> {
                    if (!id.isEmpty()) {
                        meter.retried(RetryReason.CONNECTION, "resumed at byte " + accepted.offset());
                    }
                    inline = offer.inline();
                    meter.setTotal(offer.length());
                    meter.resumed(accepted.offset());
                    reopen(new Prepared(offer, accepted));
                }));
    }

    private void reopen(Prepared response) {
        prepared = response;
        enter(Phase.OPEN);
    }

    private UploadResponse collect(Prepared collected) {
        prepared = null;
        if (collected.response instanceof Accepted accepted) {
            id = accepted.id();
        }
        return collected.response;
    }

    /** Returns whether the sender is still a peer, and the upload's node is still attached. Thread-safe. */
    boolean isConnected() {
        return !sender.isClosed() && attachment.isAttached();
    }

    /** Passes a piece of a part to the writer. Thread-safe, so that data need not pass through the owner. */
    void write(PartData data, Consumer<UploadResponse> responder) {
        lastRequestNanos = environment.scheduler().nanoTime();
        writer.write(data, responder, () -> owner.execute(() -> onPartData(data, responder)));
    }

    private void onPartData(PartData data, Consumer<UploadResponse> responder) {
        if (isIncomplete()) {
            write(data, responder);
        } else if (hasResult()) {
            ended.thenRun(() -> responder.accept(result == Status.DONE ? lost() : result));
        } else {
            responder.accept(writer.misplaced(data));
        }
    }

    // Upload completion.

    private void verify(Complete request) {
        prepared = null;
        phase = Phase.VERIFYING;
        writer.verify(
                request,
                () -> ifIncomplete(this::complete),
                rejected -> ifIncomplete(() -> reopen(new Prepared(request, rejected))));
    }

    private void complete() {
        StagedSnapshot staged;
        try {
            staged = directory.stage();
        } catch (IOException e) {
            failOnDisk(e);
            return;
        }
        phase = Phase.COMPLETING;
        meter.enter(State.COMPLETING);
        onVerified.accept(this);
        directory.closed(group).thenRun(() -> environment.executor().execute(() -> handOver(staged)));
    }

    /** Delivers the snapshot. Runs on a background thread, which owns the file from now on. */
    private void handOver(StagedSnapshot staged) {
        // Charge the memory to the quota for unauthenticated clients, because without TLS any client can impersonate
        // the sender.
        Quota.Charge charge = environment.memory().unauthenticatedRequests().open();
        CompletionStage<Void> outcome;
        try {
            deleteAbandoned();
            Message message = extract(charge, staged.file());
            Envelope snapshot = new Envelope(sender.id(), group, message);
            meter.setMessage(message);
            sender.posts().countReceived(snapshot);
            owner.execute(() -> beginWait(staged));
            outcome = staged.deliver(sender.posts(), attachment, snapshot, inline);
        } catch (Throwable e) {
            outcome = CompletableFuture.failedStage(e);
        }
        outcome.whenComplete((done, failure) -> {
            staged.beginDiscarding();
            environment.executor().execute(() -> {
                staged.discard();
                charge.close();
                owner.execute(() -> endWait(failure));
            });
        });
    }

    /** Deletes the partial files of the group's earlier leaders, because the node needs that space for its own copy. */
    private void deleteAbandoned() {
        try {
            directory.deleteUnused(group);
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot clean up snapshot upload files: {}", Failures.brief(e));
        }
    }

    private void endWait(@Nullable Throwable failure) {
        delivered = null;
        if (failure == null) {
            // The file has been renamed, so there is no deletion to wait for.
            end(Status.DONE, false);
        } else {
            fail(Failures.cause(failure));
        }
    }

    private void beginWait(StagedSnapshot staged) {
        // The file has been renamed, so the next upload of this snapshot need not wait for the node.
        writer.close(false);
        delivered = staged;
        meter.enter(State.WAITING);
        enter(Phase.WAITING);
        if (isCanceled) {
            abandon();
        }
    }

    /**
     * Extracts the message from the uploaded content, and durably stores the remaining snapshot data in {@code target}.
     */
    private Message extract(Quota.Charge charge, Path target) throws IOException {
        long end = file.length() - Long.BYTES;
        long bytes = end < 0
                ? -1
                : file.readFully(end, ByteBuffer.allocate(Long.BYTES)).getLong();
        int limit = environment.config().maxMessageBytes();
        if (bytes < 0 || bytes > Math.min(limit, end)) {
            throw RejectedException.explained(
                    RejectionReason.SNAPSHOT_NO_MESSAGE,
                    "invalid message length: " + Long.toUnsignedString(bytes) + " bytes (upload size " + file.length()
                            + " bytes, message size limit " + limit + " bytes)");
        }
        charge.reserve(bytes);
        ByteBuffer encoded = file.readFully(end - bytes, ByteBuffer.allocate((int) bytes));
        Message message = parse(UnsafeByteOperations.unsafeWrap(encoded), charge);
        try {
            // Sync before renaming. The sync is slow, and if the process crashes during it, the upload can still be
            // resumed from the original file.
            file.sync();
            if (sender.isClosed()) {
                throw RejectedException.explained(
                        RejectionReason.UNKNOWN_UPLOAD, "peer " + sender.id() + " has been removed or closed");
            }
            // Rename the file, so that no upload can resume from it after the snapshot has been passed to Raft.
            file.moveTo(target, end - bytes);
        } catch (IOException e) {
            throw RejectedException.notSaved(e);
        }
        return message;
    }

    private Message parse(ByteString encoded, Quota.Charge charge) throws RejectedException {
        Message message;
        try {
            message = Messages.parse(encoded, environment.config().maxMessageBytes(), charge);
        } catch (IOException | FrameTooLargeException e) {
            throw RejectedException.explained(RejectionReason.SNAPSHOT_NO_MESSAGE, String.valueOf(e.getMessage()));
        }
        Optional<DropReason> violation = sender.posts().checkSnapshot(group, message);
        if (violation.isPresent()) {
            throw RejectedException.explained(
                    RejectionReason.of(violation.get()), violation.get().label());
        }
        SnapshotMetadata metadata = message.getSnapshot().getMetadata();
        if (metadata.getTerm() != term || metadata.getIndex() != index) {
            throw RejectedException.explained(
                    RejectionReason.INVALID_UPLOAD, "snapshot term or index does not match the offer");
        }
        return message;
    }

    /** Ends the upload unless it is complete. The file is kept for a later attempt. */
    void suspend() {
        if (isIncomplete()) {
            end(lost(), false);
        }
    }

    /** Returns whether the upload has neither ended nor been verified. */
    boolean isIncomplete() {
        return phase == Phase.ACCEPTING || phase == Phase.OPEN || phase == Phase.VERIFYING;
    }

    /** Ends the upload because its sender has disconnected. If the node holds the snapshot, withdraws it. */
    void abandon() {
        suspend();
        if (isWaiting()) {
            end(lost(), false);
            Objects.requireNonNull(delivered).abandon();
        }
    }

    /**
     * Fails the upload if the Raft node that it was sent to has detached. The file is kept, so that a new attempt can
     * resume.
     */
    void abortIfNodeDetached() {
        if (isIncomplete() && !attachment.isAttached()) {
            end(rejectionFor(PeerException.nodeDetached()), false);
        }
    }

    private void fail(Throwable cause) {
        Rejection rejected = rejectionFor(cause);
        // Keep the file if a retry with the same bytes can succeed.
        end(
                rejected,
                rejected.reason() != RejectionReason.UNKNOWN_UPLOAD
                        && rejected.reason() != RejectionReason.SNAPSHOT_OUT_OF_MEMORY);
    }

    private void failOnDisk(Throwable cause) {
        fail(cause instanceof IOException io ? RejectedException.notSaved(io) : cause);
    }

    private static Rejection rejectionFor(Throwable cause) {
        FatalErrors.report(cause);
        RejectionReason rejection = cause instanceof MemoryLimitException
                ? RejectionReason.SNAPSHOT_OUT_OF_MEMORY
                : RejectionReason.ofSnapshot(cause);
        return Rejection.explained(rejection, String.valueOf(cause.getMessage()));
    }

    private void end(UploadResponse outcome, boolean deletes) {
        if (hasResult()) {
            return;
        }
        result = outcome;
        prepared = null;
        CompletionStage<Void> released = writer.close(deletes);
        if (deletes) {
            phase = Phase.DELETING;
            released.thenRun(() -> owner.execute(this::publishResult));
        } else {
            publishResult();
        }
    }

    private void publishResult() {
        lastRequestNanos = environment.scheduler().nanoTime();
        meter.end(result instanceof Rejection rejected ? Optional.of(rejected.detail()) : Optional.empty());
        if (held != null && held.getsResult) {
            respondToHeld(result);
        }
        enter(Phase.ENDED);
        ended.complete(null);
    }

    // Deferred requests.

    private void hold(HeldRequest request) {
        Status status = isWaiting() ? Status.WAITING : Status.PENDING;
        respondToHeld(status);
        held = request;
        environment
                .scheduler()
                .schedule(
                        () -> owner.execute(() -> {
                            if (request.equals(held)) {
                                respondToHeld(status);
                            }
                        }),
                        isWaiting() ? WAIT_HOLD_NANOS : HOLD_NANOS);
    }

    private void respondToHeld(UploadResponse response) {
        HeldRequest waiting = held;
        held = null;
        if (waiting != null) {
            waiting.responder.accept(response);
        }
    }

    private void enter(Phase next) {
        phase = next;
        HeldRequest waiting = held;
        held = null;
        if (waiting != null) {
            owner.execute(waiting.repeat);
        }
    }
}
