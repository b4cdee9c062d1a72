package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.internal.codec.BlockReader;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.CompressionContexts;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.snapshot.receive.FileClaims.Claim;
import dev.rafthttp.internal.stats.SnapshotMeter;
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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the disk work of one {@link InboundUpload}: loads its partial file, appends each intact block, verifies the
 * content, and closes the file.
 *
 * <p>Thread-safe, and no method blocks. The state is confined to the {@link #disk} executor, which also runs the
 * callbacks. Each upload has its own, so a slow file delays no other upload.
 */
final class UploadWriter {
    private static final Logger LOG = LoggerFactory.getLogger(UploadWriter.class);

    private final PeerEnvironment environment;
    private final Executor disk;
    private final StagingDirectory directory;
    private final Claim claim;
    private final Peer sender;
    private final SnapshotMeter meter;
    private final Consumer<Throwable> onFailure;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /** Whether the writer has failed, has verified the content, or is being closed. It then only closes the file. */
    private volatile boolean isStopped;

    private volatile long receivedBytes;

    /** Null until the first offer is handled. */
    private @Nullable PartialFile file;

    // The terms of the last offer.
    private String id = "";
    private long announced;
    private Optional<Compression> compression = Optional.empty();

    // The reader and the offset of the part that is arriving.
    private @Nullable BlockReader part;
    private long partOffset;

    /** Bytes that may be written before free space is checked again. */
    private long allowance;

    private long syncedUpTo;

    /** Completes when the latest background sync has returned. */
    private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);

    private interface Work {
        void run() throws IOException;
    }

    /**
     * Claims the file, which must be released with {@link #close}.
     *
     * @param onFailure called instead of the callback of the work that failed
     */
    UploadWriter(
            PeerEnvironment environment,
            StagingDirectory directory,
            Path path,
            Peer sender,
            SnapshotMeter meter,
            Consumer<Throwable> onFailure) {
        this.environment = environment;
        this.directory = directory;
        this.sender = sender;
        this.meter = meter;
        this.onFailure = onFailure;
        disk = new LimitedExecutor(environment.executor(), 1);
        claim = directory.claim(path);
    }

    /** Returns the number of bytes that this writer has appended. */
    long receivedBytes() {
        return receivedBytes;
    }

    /** Returns the file. Others may use it only between its {@linkplain #verify verification} and {@link #close}. */
    PartialFile file() {
        return Objects.requireNonNull(file);
    }

    private void execute(Work work) {
        disk.execute(() -> attempt(work));
    }

    private void attempt(Work work) {
        try {
            if (!isStopped) {
                work.run();
            }
        } catch (Throwable e) {
            fail(e);
        }
    }

    private void fail(Throwable cause) {
        if (!isStopped) {
            isStopped = true;
            onFailure.accept(cause instanceof IOException io ? StagingDirectory.explain(io, claim.file()) : cause);
        }
    }

    /** Accepts an offer as soon as the file's previous user has released it, and reserves the remaining space. */
    void accept(Offer offer, Consumer<Accepted> then) {
        claim.granted()
                .thenRun(() -> execute(() -> {
                    closePart();
                    id = "";
                    if (file == null) {
                        file = new PartialFile(claim.file());
                        file.load(() -> isStopped);
                    }
                    try {
                        if (!isStopped) {
                            directory.tryReserve(claim, Math.max(0, offer.length() - file().length()));
                            then.accept(begin(offer));
                        }
                    } catch (SpacePendingException e) {
                        e.released().thenRun(() -> accept(offer, then));
                    }
                }));
    }

    private Accepted begin(Offer offer) {
        // The ID must be unguessable: without TLS, any client that knows the ID can write to the upload.
        id = UUID.randomUUID().toString();
        announced = offer.length();
        CompressionContexts contexts = environment.memory().compressionContexts();
        compression = environment
                .config()
                .compression()
                .filter(own -> contexts.isAvailable())
                .map(contexts::counted);
        return new Accepted(
                id,
                file().length(),
                file().digest(),
                compression.map(Compression::name).stream().toList());
    }

    /**
     * Stores a piece of a part, after all earlier ones.
     *
     * @param ifStopped runs instead of the responder, after the callback that announced the reason
     */
    void write(PartData data, Consumer<UploadResponse> responder, Runnable ifStopped) {
        disk.execute(() -> {
            UploadResponse response = null;
            try {
                response = isStopped ? null : store(data);
            } catch (Throwable e) {
                fail(e);
            }
            if (response == null) {
                ifStopped.run();
            } else {
                responder.accept(response);
            }
        });
    }

    private UploadResponse store(PartData data) throws IOException {
        if (!data.id().equals(id)) {
            return InboundUpload.lost();
        }
        if (data.position() == 0 && data.offset() == file().length()) {
            closePart();
            if (compression.isPresent()
                    && !environment.memory().compressionContexts().isAvailable()) {
                return Rejection.explained(RejectionReason.POST_OUT_OF_MEMORY, "all compression contexts are in use");
            }
            part = new BlockReader(true, compression, environment.memory(), this::onChecksumMismatch);
            partOffset = data.offset();
        }
        BlockReader blocks = part;
        if (blocks == null || data.offset() != partOffset || data.position() != blocks.offset()) {
            return misplaced(data);
        }
        try {
            while (blocks.collect(data.bytes())) {
                append(blocks.open());
                blocks.release();
            }
        } catch (CorruptFrameException e) {
            return damaged(String.valueOf(e.getMessage()));
        } catch (FrameTooLargeException e) {
            throw RejectedException.explained(RejectionReason.INVALID_UPLOAD, String.valueOf(e.getMessage()));
        } catch (SpacePendingException e) {
            // WIRE: a part cannot be pending. After this rejection the sender offers again, and that request can.
            closePart();
            return Rejection.explained(RejectionReason.SNAPSHOTS_TOO_MANY, String.valueOf(e.getMessage()));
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

    /** Returns the rejection of a part that does not continue the content. */
    Rejection misplaced(PartData data) {
        return Rejection.explained(
                RejectionReason.OFFSET_MISMATCH,
                "received a part at offset " + data.offset() + ", but the upload is at offset " + file().length());
    }

    private void onChecksumMismatch() {
        sender.stats().checksumMismatch(Lane.PIPELINE);
        meter.retried(RetryReason.DAMAGED, "checksum mismatch after byte " + file().length());
    }

    private Rejection damaged(String problem) {
        closePart();
        return Rejection.explained(RejectionReason.CHECKSUM_MISMATCH, "part at offset " + partOffset + ": " + problem);
    }

    private void closePart() {
        BlockReader blocks = part;
        part = null;
        if (blocks != null) {
            blocks.close();
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // There is only one writer.
    private void append(ByteBuffer content) throws IOException, SpacePendingException {
        int bytes = content.remaining();
        if (file().length() + bytes > announced) {
            throw RejectedException.explained(
                    RejectionReason.INVALID_UPLOAD,
                    "part at offset " + partOffset + " exceeds the declared upload size of " + announced + " bytes");
        }
        if (bytes > allowance) {
            allowance = directory.tryReserve(claim, bytes);
        }
        file().append(content);
        directory.consume(claim, bytes);
        allowance -= bytes;
        receivedBytes += bytes;
        meter.add(bytes);
    }

    /**
     * Syncs the file in the background while data is still arriving, so that the final sync has little left to write.
     */
    private void syncIfDue() {
        PartialFile written = file();
        if (sync.isDone() && written.length() - syncedUpTo >= StagingDirectory.STRIDE_BYTES) {
            syncedUpTo = written.length();
            CompletableFuture<Void> returned = new CompletableFuture<>();
            sync = returned;
            environment.executor().execute(() -> {
                try {
                    written.sync();
                } catch (Throwable e) {
                    // After the verification, the final sync reports this failure.
                    disk.execute(() -> fail(e));
                }
                returned.complete(null);
                execute(this::syncIfDue);
            });
        }
    }

    /**
     * Compares the content with the sender's, and stops writing if it matches. A wrong digest is a failure.
     *
     * @param ifIncomplete called if the lengths differ
     */
    void verify(Complete request, Runnable ifIntact, Consumer<Rejection> ifIncomplete) {
        execute(() -> {
            long length = file().length();
            if (request.length() != length) {
                ifIncomplete.accept(Rejection.explained(
                        RejectionReason.OFFSET_MISMATCH,
                        "upload length mismatch: declared " + request.length() + " bytes, stored " + length
                                + " bytes"));
                return;
            }
            if (!request.digest().equals(file().digest())) {
                String reason = "content does not match its digest; discarded " + length + " bytes";
                meter.retried(RetryReason.DAMAGED, reason);
                throw RejectedException.explained(RejectionReason.DIGEST_MISMATCH, reason);
            }
            closePart();
            isStopped = true;
            ifIntact.run();
        });
    }

    /**
     * Skips the work that has not begun, and closes the file. Only the first call has an effect.
     *
     * @param deletes whether to delete the file even if it has content
     * @return a stage that completes when the file has been released
     */
    CompletionStage<Void> close(boolean deletes) {
        if (isClosed.getAndSet(true)) {
            return claim.released();
        }
        isStopped = true;
        directory.beginClosing(claim);
        claim.granted()
                .thenRun(() -> disk.execute(() -> {
                    closePart();
                    // Nothing more is written, so the next upload need not wait for the sync to get the unused space.
                    directory.consume(claim, Long.MAX_VALUE);
                    // Closing a file would block until its sync returns, and so occupy a second thread.
                    sync.thenRun(() -> disk.execute(() -> release(deletes)));
                }));
        return claim.released();
    }

    private void release(boolean deletes) {
        Path path = claim.file();
        try {
            try {
                if (file != null) {
                    file.close();
                }
                if (deletes || (Files.exists(path) && Files.size(path) == 0)) {
                    Files.deleteIfExists(path);
                }
            } finally {
                directory.release(claim);
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot clean up snapshot upload files: {}", Failures.brief(e));
        }
    }
}
