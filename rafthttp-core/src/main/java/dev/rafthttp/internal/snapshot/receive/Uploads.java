package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.snapshot.UploadRequest.ToUpload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages inbound resumable uploads. The result of a finished upload is kept until the snapshot timeout elapses, in
 * case the sender missed the response and retries.
 *
 * <p>Thread-safe. The {@link #owner} executor owns the state. All uploads share it, so its tasks never access the disk.
 */
public final class Uploads {
    private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);

    private static final long EXPIRY_PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PeerEnvironment environment;
    private final Executor owner;

    /** Deletes expired and excess files in the background. */
    private final Executor cleaner;

    private final StagingDirectory directory;
    private final List<Cancellable> timers = new ArrayList<>();

    /** The uploads in progress. Those that have ended are removed before each request is handled. */
    private final List<InboundUpload> uploads = new ArrayList<>();

    /** Each sender's uploads, including those that have ended recently, of which there can be thousands. */
    private final Map<MemberId, Set<InboundUpload>> remembered = new LinkedHashMap<>();

    /** The uploads by ID. A concurrent map, because the threads that read requests use it too. */
    private final Map<String, InboundUpload> byId = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /** Creates an instance that is inactive until {@link #start}. */
    public Uploads(PeerEnvironment environment, StagingDirectory directory) {
        this.environment = environment;
        owner = new LimitedExecutor(environment.executor(), 1);
        cleaner = new LimitedExecutor(environment.executor(), 1);
        this.directory = directory;
    }

    /** Returns a new temporary file for snapshot data. */
    public StagedSnapshot stage() throws IOException {
        return directory.stage();
    }

    /** Cleans up the directory now and periodically. Call once, before the first request. */
    public void start() {
        owner.execute(() -> {
            if (!closed) {
                deleteExpired();
                every(Math.max(1, timeoutNanos() / 4), this::dropIdle);
                every(EXPIRY_PERIOD_NANOS, this::deleteExpired);
            }
        });
    }

    private void every(long nanos, Runnable event) {
        timers.add(environment.scheduler().repeat(() -> owner.execute(event), nanos, nanos));
    }

    private long timeoutNanos() {
        return environment.config().timers().snapshotTimeout().toNanos();
    }

    /** Returns whether a peer has an upload with this ID. Checked before reading the body of a part. */
    public boolean knows(Peer sender, String id) {
        InboundUpload upload = byId.get(id);
        return upload != null && upload.sender().id().equals(sender.id());
    }

    /** Returns the rejection for an upload that is not {@linkplain #knows known}. */
    public static Rejection unknown() {
        return Rejection.explained(
                RejectionReason.UNKNOWN_UPLOAD, "upload has expired, was superseded, or was lost in a restart");
    }

    /**
     * Handles a request without blocking. The pieces of a part are stored in the order of the calls.
     *
     * @param responder called once with the response. Must not throw.
     */
    public void handle(Peer sender, UploadRequest request, Consumer<UploadResponse> responder) {
        if (request instanceof PartData data) {
            InboundUpload upload = byId.get(data.id());
            if (upload != null && upload.sender().equals(sender) && upload.isConnected() && !closed) {
                upload.write(data, responder);
                return;
            }
        }
        owner.execute(() -> dispatch(sender, request, responder));
    }

    private void dispatch(Peer sender, UploadRequest request, Consumer<UploadResponse> responder) {
        InboundUpload upload;
        try {
            upload = find(sender, request);
        } catch (RejectedException e) {
            responder.accept(e.rejection());
            return;
        } catch (IOException | RuntimeException e) {
            responder.accept(Rejection.explained(RejectionReason.SNAPSHOT_NOT_SAVED, Failures.brief(e)));
            return;
        }
        String previousId = upload.id();
        upload.handle(
                request,
                response -> {
                    if (response instanceof Accepted accepted) {
                        byId.remove(previousId);
                        byId.put(accepted.id(), upload);
                    }
                    responder.accept(response);
                },
                () -> dispatch(sender, request, responder));
    }

    private InboundUpload find(Peer sender, UploadRequest request) throws IOException {
        if (closed) {
            throw RejectedException.explained(RejectionReason.NOT_RUNNING, "closed");
        }
        // Suspend uploads from removed peers first, because the sender may be a newly added peer that has the same ID
        // as a removed one.
        uploads.stream().filter(upload -> upload.sender().isClosed()).forEach(InboundUpload::suspend);
        uploads.forEach(InboundUpload::abortIfNodeDetached);
        uploads.removeIf(InboundUpload::hasResult);
        if (request instanceof ToUpload named) {
            if (!knows(sender, named.id())) {
                throw new RejectedException(unknown());
            }
            return Objects.requireNonNull(byId.get(named.id()));
        }
        if (sender.isClosed()) {
            throw RejectedException.explained(
                    RejectionReason.SNAPSHOT_NOT_PROCESSED, "peer " + sender.id() + " has been removed");
        }
        return admit(sender, (Offer) request);
    }

    /** Returns the upload that an offer starts or resumes, after suspending those that it makes obsolete. */
    private InboundUpload admit(Peer sender, Offer offer) throws IOException {
        if (offer.group() != Envelope.NO_GROUP && !environment.config().groups()) {
            throw RejectedException.explained(
                    RejectionReason.INVALID_UPLOAD,
                    "cannot accept snapshot" + LogText.ofGroup(offer.group()) + ": groups are disabled");
        }
        if (offer.inline() && environment.node().attachment().declinesInlineSnapshots()) {
            throw RejectedException.explained(
                    RejectionReason.NOT_FOUND, "this member does not accept inline snapshot uploads");
        }
        Path path = directory.pathOf(sender.id(), offer);
        // A sender offers a snapshot again only after it has stopped waiting for the earlier copy.
        uploads.stream()
                .filter(upload -> upload.isWaiting() && upload.uses(path))
                .forEach(InboundUpload::abandon);
        rejectIfObsolete(offer);
        Optional<InboundUpload> active =
                uploads.stream().filter(upload -> upload.uses(path)).findAny();
        InboundUpload offered = active.isPresent() ? active.get() : begin(sender, offer);
        offered.setSenderTerm(offer.senderTerm());
        suspendObsoletedBy(offered);
        return offered;
    }

    /**
     * Rejects a deposed leader's offer, which would occupy the space that its successor needs. Only the terms of
     * incomplete uploads are compared, because a cluster that is restored from a backup starts with lower terms.
     */
    private void rejectIfObsolete(Offer offer) throws RejectedException {
        for (InboundUpload other : uploads) {
            if (other.group() == offer.group()
                    && other.isIncomplete()
                    && other.isFromLaterTermThan(offer.senderTerm())) {
                throw RejectedException.explained(
                        RejectionReason.OBSOLETE_UPLOAD,
                        "offered in term " + Long.toUnsignedString(offer.senderTerm()) + ", but member "
                                + other.sender().id() + " is uploading a snapshot in term "
                                + Long.toUnsignedString(other.senderTerm()));
            }
        }
    }

    /** Suspends the obsolete uploads. Their files become unused, so the newer upload can reclaim their space. */
    private void suspendObsoletedBy(InboundUpload newer) {
        uploads.stream().filter(newer::obsoletes).forEach(InboundUpload::suspend);
    }

    private InboundUpload begin(Peer sender, Offer offer) throws IOException {
        PeerException error = Optional.ofNullable(
                        environment.node().attachment().node())
                .flatMap(node -> node.snapshotRejection(sender.id()))
                .orElse(null);
        if (error != null) {
            boolean isFull =
                    Rejection.behind(error).filter(Rejection::isOutOfSpace).isPresent();
            throw RejectedException.explained(
                    isFull ? RejectionReason.INSUFFICIENT_STORAGE : RejectionReason.NO_NODE, Failures.brief(error));
        }
        List<InboundUpload> own = uploads.stream()
                .filter(upload -> upload.sender().id().equals(sender.id()))
                .toList();
        // Limit each peer's remembered uploads to a quarter of the tracked group limit, because a remembered upload
        // needs several times as much memory as other per-group state.
        long maxUploads = environment.memory().maxTrackedGroups() / 4;
        if (remembered.getOrDefault(sender.id(), Set.of()).size() >= maxUploads) {
            throw RejectedException.explained(
                    RejectionReason.SNAPSHOTS_TOO_MANY,
                    "too many recent uploads from peer " + sender.id() + " (limit " + maxUploads
                            + ", based on the heap size)");
        }
        if (own.stream().filter(InboundUpload::isWaiting).count() >= SnapshotLimits.MAX_WAITS) {
            throw RejectedException.explained(
                    RejectionReason.SNAPSHOTS_TOO_MANY,
                    "too many snapshots from peer " + sender.id() + " are waiting for the node (limit "
                            + SnapshotLimits.MAX_WAITS + ")");
        }
        freeSlot(sender, own.stream().filter(InboundUpload::isTransferring).toList());
        // Log group snapshots at DEBUG, because a rejoining member may receive thousands of them.
        Log.at(
                offer.group() == Envelope.NO_GROUP ? Level.INFO : Level.DEBUG,
                LOG,
                "receiving snapshot{} at term {}, index {} from member {}",
                LogText.ofGroup(offer.group()),
                Long.toUnsignedString(offer.term()),
                Long.toUnsignedString(offer.index()),
                sender.id());
        InboundUpload upload =
                new InboundUpload(environment, owner, directory, sender, offer, this::suspendObsoletedBy);
        uploads.add(upload);
        remembered.computeIfAbsent(sender.id(), id -> new LinkedHashSet<>()).add(upload);
        cleanUp(() -> directory.deleteExcess(sender.id()));
        return upload;
    }

    /**
     * Suspends the sender's least recently active upload if the sender has reached its upload limit. A sender never
     * runs this many uploads at once, so it must have abandoned some of them, for example by restarting.
     */
    private static void freeSlot(Peer sender, List<InboundUpload> active) throws RejectedException {
        if (active.size() >= SnapshotLimits.MAX_PER_GROUP) {
            active.stream()
                    .filter(upload -> upload.idleNanos() >= 0)
                    .max(Comparator.comparingLong(InboundUpload::idleNanos))
                    .orElseThrow(() -> RejectedException.explained(
                            RejectionReason.SNAPSHOTS_TOO_MANY,
                            "too many pending snapshots from peer " + sender.id() + " (" + active.size()
                                    + " are being synced)"))
                    .suspend();
        }
    }

    private void dropIdle() {
        remembered.values().forEach(own -> own.removeIf(this::dropIfIdle));
        remembered.values().removeIf(Set::isEmpty);
        uploads.removeIf(InboundUpload::hasResult);
    }

    /** Returns whether the upload can be forgotten. */
    private boolean dropIfIdle(InboundUpload upload) {
        // Allow for the interval between a waiting sender's polls, which may exceed this member's timeout.
        long silenceNanos = upload.isWaiting() ? 2 * SnapshotLimits.MAX_WAIT_POLL_NANOS : 0;
        if (upload.idleNanos() <= timeoutNanos() + silenceNanos) {
            return false;
        }
        upload.abandon();
        // Until the node releases the snapshot, it counts toward the sender's limit of recent uploads.
        if (upload.isHeldByNode()) {
            return false;
        }
        byId.remove(upload.id());
        return true;
    }

    private void deleteExpired() {
        cleanUp(() -> directory.deleteExpired(environment.scheduler().now()));
    }

    private void cleanUp(DiskWork deletion) {
        cleaner.execute(() -> {
            try {
                // After the close, the directory may belong to a new transport.
                if (!closed) {
                    deletion.run();
                }
            } catch (IOException e) {
                LOG.warn("cannot clean up snapshot upload files: {}", Failures.brief(e));
            }
        });
    }

    /** Suspends all uploads without blocking. Their files are kept for resuming after a restart. Idempotent. */
    public void close() {
        closed = true;
        owner.execute(() -> {
            timers.forEach(Cancellable::cancel);
            uploads.forEach(InboundUpload::suspend);
        });
    }
}
