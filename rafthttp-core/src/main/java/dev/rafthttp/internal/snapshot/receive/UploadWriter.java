package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.internal.codec.BlockReader;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.CompressionContexts;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.UploadDigest;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Does the disk work of one {@link InboundUpload}: loads its partial file, appends each intact block, verifies the
 * content, and closes the file. If a power failure has corrupted the file, the sender detects that from its digest.
 *
 * <p>Thread-safe, and no method blocks. The state is confined to the {@link #disk} executor, which also runs the
 * callbacks. Each upload has its own, so a slow file delays no other upload.
 */
final class UploadWriter {
    /** The maximum size of one read while the file is loaded. */
    private static final int READ_BYTES = 128 << 10;

    /** How often an offer retries its reservation while the directory is busy. The offer is pending meanwhile. */
    private static final long BUSY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final PeerEnvironment environment;
    private final Executor disk;
    private final StagedFile file;
    private final Peer sender;
    private final SnapshotMeter meter;
    private final Consumer<Throwable> onFailure;

    /** Whether the writer has failed, has verified the content, or is being closed. It then only closes the file. */
    private volatile boolean isStopped;

    /** The digest of the file's content. */
    private final UploadDigest digest = new UploadDigest();

    private boolean isLoaded;

    // The upload ID, content length and compression of the last accepted offer.
    private String id = "";
    private long announced;
    private Optional<Compression> compression = Optional.empty();

    // The reader and the offset of the part that is arriving.
    private @Nullable BlockReader part;
    private long partOffset;

    /** Completes when the latest background sync has returned. */
    private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);

    /**
     * Takes over a claimed file, which must be released with {@link #close}.
     *
     * @param onFailure called instead of the callback of the work that failed
     */
    UploadWriter(
            PeerEnvironment environment,
            StagedFile file,
            Peer sender,
            SnapshotMeter meter,
            Consumer<Throwable> onFailure) {
        this.environment = environment;
        this.file = file;
        this.sender = sender;
        this.meter = meter;
        this.onFailure = onFailure;
        disk = new LimitedExecutor(environment.executor(), 1);
    }

    private void execute(DiskWork work) {
        disk.execute(() -> {
            try {
                if (!isStopped) {
                    work.run();
                }
            } catch (Throwable e) {
                fail(e);
            }
        });
    }

    private void fail(Throwable cause) {
        if (!isStopped) {
            isStopped = true;
            onFailure.accept(cause);
        }
    }

    /** Accepts an offer as soon as the file's previous user has released it, and reserves the remaining space. */
    void accept(Offer offer, Consumer<Accepted> then) {
        file.granted()
                .thenRun(() -> execute(() -> {
                    closePart();
                    id = "";
                    if (!isLoaded) {
                        isLoaded = true;
                        load();
                    }
                    if (!isStopped) {
                        reserve(offer, then);
                    }
                }));
    }

    /** Opens the file, and hashes the content that an earlier attempt has left. */
    private void load() throws IOException {
        file.open();
        ByteBuffer piece = ByteBuffer.allocate((int) Math.min(READ_BYTES, file.length()));
        for (long position = 0; position < file.length() && !isStopped; position += piece.limit()) {
            piece.clear().limit((int) Math.min(piece.capacity(), file.length() - position));
            digest.update(file.readFully(position, piece));
        }
    }

    private void reserve(Offer offer, Consumer<Accepted> then) throws IOException {
        try {
            file.reserveUpTo(offer.length());
            then.accept(begin(offer));
        } catch (RejectedException e) {
            if (!StagingDirectory.isBusy(e)) {
                throw e;
            }
            environment.scheduler().schedule(() -> execute(() -> reserve(offer, then)), BUSY_RETRY_NANOS);
        }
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
                file.length(),
                digest.value(),
                compression.map(Compression::name).stream().toList());
    }

    /**
     * Stores a piece of a part, after all earlier ones.
     *
     * @param ifStopped runs instead of the responder if the writer has stopped. The failure or verification that
     *     stopped it has been reported by then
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
        if (data.position() == 0 && data.offset() == file.length()) {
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
        } catch (RejectedException e) {
            if (!StagingDirectory.isBusy(e)) {
                throw e;
            }
            // WIRE: a part cannot be pending, but an offer can. This rejection makes the sender offer again.
            closePart();
            return e.rejection();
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
                "received a part at offset " + data.offset() + ", but the upload is at offset " + file.length());
    }

    private void onChecksumMismatch() {
        sender.stats().checksumMismatch(Lane.PIPELINE);
        meter.retried(RetryReason.DAMAGED, "checksum mismatch after byte " + file.length());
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

    private void append(ByteBuffer content) throws IOException {
        int bytes = content.remaining();
        if (file.length() + bytes > announced) {
            throw RejectedException.explained(
                    RejectionReason.INVALID_UPLOAD,
                    "part at offset " + partOffset + " exceeds the declared upload size of " + announced + " bytes");
        }
        file.append(content);
        digest.update(content);
        meter.add(bytes);
    }

    /** Starts a background sync, unless one is running. Parts never wait for it. */
    private void syncIfDue() {
        if (sync.isDone() && file.isSyncDue()) {
            sync = file.syncInBackground(environment.executor())
                    .exceptionally(failure -> {
                        // This has no effect once the content is verified, but the final sync then fails too.
                        disk.execute(() -> fail(failure));
                        return null;
                    })
                    .toCompletableFuture();
            sync.thenRun(() -> execute(this::syncIfDue));
        }
    }

    /**
     * Compares the content with the sender's, and stops writing if it matches. A wrong digest is a failure.
     *
     * @param ifIncomplete called if the lengths differ
     */
    void verify(Complete request, Runnable ifIntact, Consumer<Rejection> ifIncomplete) {
        execute(() -> {
            long length = file.length();
            if (request.length() != length) {
                ifIncomplete.accept(Rejection.explained(
                        RejectionReason.OFFSET_MISMATCH,
                        "upload length mismatch: declared " + request.length() + " bytes, stored " + length
                                + " bytes"));
                return;
            }
            if (!request.digest().equals(digest.value())) {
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
     * Skips the work that has not begun, and closes the file. Only the first call has an effect. Calls must not
     * overlap.
     *
     * @param deletes whether to delete the file even if it has content
     * @return a stage that completes when the file has been released
     */
    CompletionStage<Void> close(boolean deletes) {
        if (file.isClosing()) {
            return file.released();
        }
        isStopped = true;
        file.beginClosing();
        file.granted()
                .thenRun(() -> disk.execute(() -> {
                    closePart();
                    // Nothing more is written, so the next upload need not wait for the sync to get the unused space.
                    file.releaseReservation();
                    // Closing a file would block until its sync returns, and so occupy a second thread.
                    sync.thenRun(() -> disk.execute(() -> file.close(deletes)));
                }));
        return file.released();
    }
}
