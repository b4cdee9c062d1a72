package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.internal.codec.BlockReader;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.NodeDetachedException;
import dev.rafthttp.internal.memory.CompressionContexts;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.common.LocalNode.Attachment;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.snapshot.UploadResponse.Accepted;
import dev.rafthttp.internal.snapshot.UploadResponse.Rejected;
import dev.rafthttp.internal.snapshot.UploadResponse.Status;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving side of one upload. Appends each intact block, verifies the content and delivers the snapshot.
 * Confined to the executor of {@link Uploads}. Slow file operations run in the background, so that they do not delay
 * responses.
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
        LOADING,
        OPEN,
        /** A background thread syncs and renames the file. */
        COMPLETING,
        /** The node holds the snapshot. */
        WAITING,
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
    private final Path path;
    private final PartialFile file;
    private final SnapshotMeter meter;
    private final Consumer<InboundUpload> onVerified;

    private Phase phase = Phase.LOADING;
    private String id = "";
    private long announced;
    private boolean inline;
    private long received;

    /** The algorithm that the last offer's response allowed. */
    private Optional<Compression> compression = Optional.empty();

    // The reader and the offset of the part that is arriving.
    private @Nullable BlockReader part;
    private long partOffset;

    /** Bytes that may be written before free space is checked again. */
    private long allowance;

    private long syncedUpTo;
    private boolean isSyncing;
    private long lastRequestNanos;

    /** The sender's term in its latest offer, or 0 if unknown. A reelected sender resumes with a higher one. */
    private long senderTerm;

    /** Whether the sender canceled during completion. It does not repeat that request if the sync is slow. */
    private boolean isCanceled;

    /** The snapshot that the node holds. A node that cannot be canceled holds it even after the upload has ended. */
    private @Nullable StagedSnapshot delivered;

    /** The request that is waiting for the current phase to end. */
    private @Nullable HeldRequest held;

    /** The final result, which is sent in response to any request that arrives after the upload has ended. */
    private UploadResponse result = Status.PENDING;

    private record HeldRequest(Runnable repeat, Consumer<UploadResponse> responder) {}

    /**
     * Opens the partial file and starts hashing its existing content.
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
        path = directory.pathOf(sender.id(), offer);
        directory.acquire(path);
        try {
            file = new PartialFile(path);
        } catch (IOException e) {
            directory.release(path);
            throw e;
        }
        meter = sender.stats().newSnapshotMeter(Direction.INBOUND, group, term, index);
        meter.enter(State.RESUMING);
        inBackground(file::load, () -> enter(Phase.OPEN));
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
     * Returns whether this upload makes another one of its group obsolete. The senders' terms decide, or else the
     * indexes. If those are equal too, both are needed: MicroRaft's members send the chunks of one snapshot in parallel.
     */
    boolean obsoletes(InboundUpload other) {
        return group == other.group
                && !other.isFromLaterTermThan(senderTerm)
                && (isFromLaterTermThan(other.senderTerm) || Long.compareUnsigned(index, other.index) > 0);
    }

    /** Returns whether the upload still owns its partial file. */
    boolean isTransferring() {
        return phase != Phase.WAITING && phase != Phase.ENDED;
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
        return phase != Phase.ENDED && path.equals(other);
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
        try {
            if (phase == Phase.ENDED) {
                responder.accept(request instanceof PartData && result == Status.DONE ? lost() : result);
            } else if (request instanceof PartData data) {
                responder.accept(onPartData(data));
            } else if (request instanceof Cancel && isWaiting()) {
                abandon();
                responder.accept(Status.DONE);
            } else if (phase != Phase.OPEN) {
                isCanceled |= request instanceof Cancel;
                hold(new HeldRequest(repeat, responder));
            } else if (request instanceof Offer offer) {
                responder.accept(accept(offer));
            } else if (request instanceof Complete complete) {
                complete(complete, new HeldRequest(repeat, responder));
            } else {
                end(lost(), true);
                responder.accept(Status.DONE);
            }
        } catch (Throwable e) {
            failOnDisk(e);
            responder.accept(result);
        }
    }

    private static Rejected lost() {
        return new Rejected(RejectionReason.UNKNOWN_UPLOAD, "upload has ended or was superseded by a new offer");
    }

    private Accepted accept(Offer offer) throws IOException {
        closePart();
        if (!id.isEmpty()) {
            meter.retried(RetryReason.CONNECTION, "resumed at byte " + file.length());
        }
        announced = offer.length();
        inline = offer.inline();
        directory.reserve(Math.max(0, announced - file.length()));
        // The ID must be unguessable: without TLS, any client that knows the ID can write to the upload.
        id = UUID.randomUUID().toString();
        meter.setTotal(announced);
        meter.resumed(file.length());
        CompressionContexts contexts = environment.memory().compressionContexts();
        compression = environment
                .config()
                .compression()
                .filter(own -> contexts.isAvailable())
                .map(contexts::counted);
        return new Accepted(
                id,
                file.length(),
                file.digest(),
                compression.map(Compression::name).stream().toList());
    }

    // Part handling.

    private UploadResponse onPartData(PartData data) throws IOException {
        if (phase == Phase.OPEN && data.position() == 0 && data.offset() == file.length()) {
            closePart();
            if (compression.isPresent()
                    && !environment.memory().compressionContexts().isAvailable()) {
                return new Rejected(RejectionReason.POST_OUT_OF_MEMORY, "all compression contexts are in use");
            }
            part = new BlockReader(true, compression, environment.memory(), this::onChecksumMismatch);
            partOffset = data.offset();
        }
        BlockReader blocks = part;
        if (blocks == null || data.offset() != partOffset || data.position() != blocks.offset()) {
            return new Rejected(
                    RejectionReason.OFFSET_MISMATCH,
                    "received a part at offset " + data.offset() + ", but the upload is at offset " + file.length());
        }
        try {
            while (blocks.collect(data.bytes())) {
                append(blocks.open());
                blocks.release();
            }
        } catch (CorruptFrameException e) {
            return damaged(String.valueOf(e.getMessage()));
        } catch (FrameTooLargeException e) {
            throw new SnapshotRejectedException(RejectionReason.INVALID_UPLOAD, String.valueOf(e.getMessage()));
        }
        syncIfDue();
        if (data.isLast()) {
            if (!blocks.isAtBlockBoundary()) {
                return damaged("the body ends within a block");
            }
            closePart();
        }
        return Status.DONE;
    }

    private void onChecksumMismatch() {
        sender.stats().checksumMismatch(Lane.PIPELINE);
        meter.retried(RetryReason.DAMAGED, "checksum mismatch after byte " + file.length());
    }

    private Rejected damaged(String problem) {
        closePart();
        return new Rejected(RejectionReason.CHECKSUM_MISMATCH, "part at offset " + partOffset + ": " + problem);
    }

    private void closePart() {
        BlockReader blocks = part;
        part = null;
        if (blocks != null) {
            blocks.close();
        }
    }

    private void append(ByteBuffer content) throws IOException {
        int bytes = content.remaining();
        if (file.length() + bytes > announced) {
            throw new SnapshotRejectedException(
                    RejectionReason.INVALID_UPLOAD,
                    "part at offset " + partOffset + " exceeds the declared upload size of " + announced + " bytes");
        }
        if (bytes > allowance) {
            allowance = directory.reserve(bytes);
        }
        file.append(content);
        allowance -= bytes;
        received += bytes;
        meter.add(bytes);
    }

    /**
     * Syncs the file in the background while data is still arriving, so that the final sync has little left to write.
     */
    private void syncIfDue() {
        if (!isSyncing && phase == Phase.OPEN && file.length() - syncedUpTo >= StagingDirectory.STRIDE_BYTES) {
            isSyncing = true;
            syncedUpTo = file.length();
            inBackground(file::sync, () -> {
                isSyncing = false;
                syncIfDue();
            });
        }
    }

    // Upload completion.

    private void complete(Complete request, HeldRequest waiting) throws IOException {
        if (request.length() != file.length()) {
            waiting.responder.accept(new Rejected(
                    RejectionReason.OFFSET_MISMATCH,
                    "upload length mismatch: declared " + request.length() + " bytes, stored " + file.length()
                            + " bytes"));
            return;
        }
        if (!request.digest().equals(file.digest())) {
            String reason = "content does not match its digest; discarded " + file.length() + " bytes";
            meter.retried(RetryReason.DAMAGED, reason);
            throw new SnapshotRejectedException(RejectionReason.DIGEST_MISMATCH, reason);
        }
        closePart();
        StagedSnapshot staged = directory.stage();
        enter(Phase.COMPLETING);
        meter.enter(State.COMPLETING);
        hold(waiting);
        onVerified.accept(this);
        environment.executor().execute(() -> handOver(staged));
    }

    /** Delivers the snapshot. Runs on a background thread, which owns the file from now on. */
    private void handOver(StagedSnapshot staged) {
        // Charge the memory to the quota for unauthenticated clients, because without TLS any client can impersonate
        // the sender.
        Quota.Charge charge = environment.memory().unauthenticatedRequests().open();
        CompletionStage<Void> outcome;
        try {
            Message message = extract(charge, staged.file());
            sender.posts().countReceived(message);
            owner.execute(() -> beginWait(staged));
            outcome = staged.deliver(sender.posts(), attachment, new Envelope(sender.id(), group, message), inline);
        } catch (Throwable e) {
            outcome = CompletableFuture.failedStage(e);
        }
        outcome.whenComplete((done, failure) -> owner.execute(() -> {
            delivered = null;
            staged.discard();
            charge.close();
            if (failure == null) {
                end(Status.DONE, true);
            } else {
                fail(Failures.cause(failure));
            }
        }));
    }

    private void beginWait(StagedSnapshot staged) {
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
        long bytes = end < 0 ? -1 : file.readBefore(file.length(), Long.BYTES).getLong();
        int limit = environment.config().maxMessageBytes();
        if (bytes < 0 || bytes > Math.min(limit, end)) {
            throw new SnapshotRejectedException(
                    RejectionReason.SNAPSHOT_NO_MESSAGE,
                    "invalid message length: " + Long.toUnsignedString(bytes) + " bytes (upload size " + file.length()
                            + " bytes, message size limit " + limit + " bytes)");
        }
        charge.reserve(bytes);
        Message message = parse(UnsafeByteOperations.unsafeWrap(file.readBefore(end, (int) bytes)), charge);
        try {
            // Sync before renaming. The sync is slow, and if the process crashes during it, the upload can still be
            // resumed from the original file.
            file.sync();
            if (sender.isClosed()) {
                throw new SnapshotRejectedException(
                        RejectionReason.UNKNOWN_UPLOAD, "peer " + sender.id() + " has been removed or closed");
            }
            // Rename the file, so that no upload can resume from it after the snapshot has been passed to Raft.
            SafeFiles.rename(path, target);
            file.truncate(end - bytes);
            file.sync();
            file.close();
        } catch (IOException e) {
            throw SnapshotRejectedException.notSaved(e);
        }
        return message;
    }

    private Message parse(ByteString encoded, Quota.Charge charge) throws SnapshotRejectedException {
        Message message;
        try {
            message = Messages.parse(encoded, environment.config().maxMessageBytes(), charge);
        } catch (IOException | FrameTooLargeException e) {
            throw new SnapshotRejectedException(RejectionReason.SNAPSHOT_NO_MESSAGE, String.valueOf(e.getMessage()));
        }
        Optional<DropReason> violation = sender.posts().checkSnapshot(group, message);
        if (violation.isPresent()) {
            throw new SnapshotRejectedException(
                    RejectionReason.of(violation.get()), violation.get().label());
        }
        SnapshotMetadata metadata = message.getSnapshot().getMetadata();
        if (metadata.getTerm() != term || metadata.getIndex() != index) {
            throw new SnapshotRejectedException(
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
        return phase == Phase.LOADING || phase == Phase.OPEN;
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
            end(rejectionFor(new NodeDetachedException()), false);
        }
    }

    private void fail(Throwable cause) {
        Rejected rejected = rejectionFor(cause);
        // Keep the file if a retry with the same bytes can succeed.
        end(
                rejected,
                rejected.rejection() != RejectionReason.UNKNOWN_UPLOAD
                        && rejected.rejection() != RejectionReason.SNAPSHOT_OUT_OF_MEMORY);
    }

    private void failOnDisk(Throwable cause) {
        fail(cause instanceof IOException io ? SnapshotRejectedException.notSaved(io) : cause);
    }

    private static Rejected rejectionFor(Throwable cause) {
        FatalErrors.report(cause);
        RejectionReason rejection = cause instanceof MemoryLimitException
                ? RejectionReason.SNAPSHOT_OUT_OF_MEMORY
                : RejectionReason.ofSnapshot(cause);
        return new Rejected(
                cause instanceof SnapshotRejectedException rejected ? rejected.rejection() : rejection,
                String.valueOf(cause.getMessage()));
    }

    private void end(UploadResponse outcome, boolean deletes) {
        if (phase == Phase.ENDED) {
            return;
        }
        result = outcome;
        lastRequestNanos = environment.scheduler().nanoTime();
        try {
            directory.release(path);
            file.close();
            if (deletes || (Files.exists(path) && Files.size(path) == 0)) {
                Files.deleteIfExists(path);
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot clean up snapshot upload files: {}", Failures.brief(e));
        }
        meter.end(outcome == Status.DONE, received);
        closePart();
        if (phase == Phase.LOADING) {
            respondToHeld(outcome);
        }
        enter(Phase.ENDED);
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

    private interface FileWork {
        void run() throws IOException;
    }

    /** @param then runs on the owner executor after the work succeeds, unless the upload has ended */
    private void inBackground(FileWork work, Runnable then) {
        environment.executor().execute(() -> {
            try {
                work.run();
                owner.execute(() -> {
                    if (isTransferring()) {
                        then.run();
                    }
                });
            } catch (Throwable e) {
                // If the upload is completing, handOver() detects and reports the sync failure.
                owner.execute(() -> {
                    if (isIncomplete()) {
                        failOnDisk(e);
                    }
                });
            }
        });
    }
}
