package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.SnapshotMemory;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.sidecarclient.internal.Connection;
import dev.rafthttp.sidecarclient.internal.Frames;
import dev.rafthttp.sidecarclient.internal.SnapshotChunks;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the snapshots that the sidecar offers, and passes them to Raft. Thread-safe. Each transfer has its own
 * connection and thread, like those of {@link OutboundSnapshots}.
 */
final class InboundSnapshots {
    /** Further offers are ignored. A sidecar has at most 256 on offer, and one more for each of 256 peers. */
    private static final int MAX_FETCHES = 512;

    /** The limit for data that is put into a message. Protobuf cannot represent 2 GiB. */
    private static final long MAX_IN_MEMORY_BYTES =
            Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 2);

    private final RateLimitedLogger log = new RateLimitedLogger(SidecarClient.class);
    private final Semaphore fetches = new Semaphore(MAX_FETCHES);
    private final ClientSession.Context context;
    private final @Nullable SnapshotHandler handler;
    private final @Nullable StagingDirectory directory;

    /** Outlives the sessions, as does a snapshot that waits for the node's executor. */
    private final SnapshotMemory memory;

    InboundSnapshots(
            ClientSession.Context context, @Nullable SnapshotHandler handler, @Nullable SnapshotReceiver receiver) {
        this.context = context;
        this.handler = handler;
        this.directory = receiver == null ? null : new StagingDirectory(receiver);
        this.memory = new SnapshotMemory(context.limits().snapshotBytes());
    }

    /** Deletes the incomplete files that a crash has left in the receiver's directory. Blocks. */
    void deleteLeftovers() {
        try {
            if (directory != null) {
                directory.deleteExpired(Instant.now());
            }
        } catch (IOException | RuntimeException e) {
            Reports.LOG.warn("cannot delete incomplete snapshots: {}", Failures.brief(e));
        }
    }

    /** Fetches an offered snapshot in the background, and passes it to Raft. */
    void fetch(ClientSession session, SnapshotOffer offer) throws IOException {
        MemberId sender = Frames.sender(offer.getMessage());
        if (!fetches.tryAcquire()) {
            log.warn("ignored a snapshot from member {}: {} are being received", sender, MAX_FETCHES);
            return;
        }
        Connection connection = Connection.forTransfer(context.endpoint(), context::goodbye);
        CompletableFuture<Void> transfer = session.newOperation();
        transfer.whenComplete((done, failure) -> {
            connection.close();
            fetches.release();
            if (failure != null) {
                log.warn("failed to receive a snapshot from member {}: {}", sender, Failures.brief(failure));
            }
        });
        session.start(transfer, () -> {
            SnapshotChunks data = connection.fetch(session.welcome(), offer);
            Throwable rejection = null;
            try {
                session.await(receive(session, offer, data));
            } catch (Throwable e) {
                session.checkSuspension();
                rejection = e;
                if (Failures.cause(e) instanceof RemovedMemberException) {
                    context.members().rememberRemoved(sender);
                }
            } finally {
                Interrupts.clear();
            }
            String error = rejection == null ? "" : Failures.brief(Failures.cause(rejection));
            connection.writeAndFlush(
                    FromNode.newBuilder().setResult(Result.newBuilder().setError(error)));
            try {
                if (rejection != null) {
                    // Let the sidecar close first. Closing a socket with unread input could lose the result.
                    connection.discardInput();
                }
            } finally {
                Stages.complete(transfer, rejection);
            }
        });
    }

    private CompletionStage<Void> receive(ClientSession session, SnapshotOffer offer, SnapshotChunks data)
            throws Exception {
        Envelope snapshot = Frames.decode(offer.getMessage());
        if (context.members().isFromRemoved(snapshot)) {
            throw new IOException("member " + snapshot.peer() + " has been removed");
        }
        Envelope received;
        if (directory != null && !offer.getInline()) {
            return store(
                    directory.stage(), snapshot, data, stored -> session.inbox().deliverSnapshot(stored, false));
        } else if (handler != null && !offer.getInline()) {
            received = handler.receive(snapshot, data, data.size());
            Interrupts.clear();
        } else if (data.size() == 0) {
            received = snapshot;
        } else if (!snapshot.message().getSnapshot().getData().isEmpty()) {
            throw new IOException(
                    "the snapshot has separate data as well as snapshot.data; set a SnapshotReceiver or SnapshotHandler");
        } else if (data.size() > MAX_IN_MEMORY_BYTES) {
            throw new IOException(
                    "snapshot data of " + data.size() + " bytes exceeds the in-memory limit of "
                            + MAX_IN_MEMORY_BYTES
                            + " bytes; increase the node's heap, or send it with sendSnapshot to a SnapshotReceiver or SnapshotHandler");
        } else {
            return deliverFromMemory(session, snapshot, data, offer.getInline());
        }
        data.transferTo(OutputStream.nullOutputStream());
        return session.inbox().deliverSnapshot(received, offer.getInline());
    }

    /** Waits for memory, and passes the message to Raft with its data. The open fetch keeps the offer from expiring. */
    private CompletionStage<Void> deliverFromMemory(
            ClientSession session, Envelope snapshot, SnapshotChunks data, boolean isInline) throws Exception {
        SnapshotMemory.Reservation reservation = memory.reserve(data.size());
        try {
            session.await(reservation.granted());
            Envelope whole = new Envelope(
                    snapshot.peer(), snapshot.group(), Frames.withData(snapshot.message(), data.readAll()));
            return session.inbox()
                    .deliverSnapshot(whole, isInline)
                    .whenComplete((done, failure) -> reservation.release());
        } catch (Throwable e) {
            reservation.release();
            throw e;
        }
    }

    /** Writes the data to a synced file, and passes that to the node's {@link SnapshotReceiver}. */
    private CompletionStage<Void> store(StagedSnapshot file, Envelope snapshot, SnapshotChunks data, RaftCallback raft)
            throws IOException {
        try {
            file.write(data, data.size(), context.threads());
            return file.passToReceiver(snapshot, raft)
                    .whenCompleteAsync((done, failure) -> file.discard(), context.threads());
        } catch (Throwable e) {
            file.discard();
            throw e;
        }
    }
}
