package dev.rafthttp.sidecar.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Ready;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Waiting;
import dev.rafthttp.sidecar.events.SnapshotEvents;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the node's snapshots. Each arrives on a connection of its own, is stored as {@link OutgoingData} and then
 * passed to the transport, which needs to read it at any offset. Thread-safe.
 */
public final class OutgoingSnapshots {
    /** The limit on transfers, each of which holds a connection and a file. A peer's first transfer is exempt. */
    private static final int MAX_TRANSFERS = ApiSettings.MAX_CONNECTIONS / 2;

    /** How long the data of a failed transfer is discarded, for a node that reads the result only after writing. */
    private static final Duration LINGER = Duration.ofSeconds(30);

    private final TransportInternals transport;
    private final Outgoing outgoing;
    private final StagingDirectory directory;
    private final SnapshotEvents events;
    private final Consumer<DropReason> unsent;
    private final Executor disk;

    /** Holds each MsgSnap until its connection closes. The transport charges for it only after the data is stored. */
    private final Quota messages = new Quota(
            MemoryBudget.ofProcess(),
            "MsgSnap messages from the node",
            MemoryBudget.ofProcess().maxMessageBytes());

    /** The transfers whose connection is open, oldest first. */
    @GuardedBy("this") private final Set<Transfer> transfers = new LinkedHashSet<>();

    /** @param unsent counts a snapshot that fails before it reaches the transport, which counts the others */
    public OutgoingSnapshots(
            TransportInternals transport,
            Outgoing outgoing,
            StagingDirectory directory,
            SnapshotEvents events,
            Consumer<DropReason> unsent,
            SessionThreads threads) {
        this.transport = transport;
        this.outgoing = outgoing;
        this.directory = directory;
        this.events = events;
        this.unsent = unsent;
        this.disk = threads.disk();
    }

    /** Starts a transfer on the connection's reading thread. Blocks. */
    void start(SendSnapshot request, NodeConnection connection) {
        Quota.Charge charge = messages.open();
        connection.closed().thenRun(charge::close);
        RoutedMessage routed;
        try {
            routed = outgoing.accept(request.getMessage(), true);
            charge.reserve(request.getMessage().getRaftpb().size());
        } catch (Outgoing.InvalidMessageException | MemoryLimitException e) {
            unsent.accept(
                    e instanceof Outgoing.InvalidMessageException invalid ? invalid.reason() : DropReason.MEMORY_LIMIT);
            events.rejected(String.valueOf(e.getMessage()));
            respond(connection, "cannot send the snapshot: " + e.getMessage());
            return;
        }
        Transfer transfer = new Transfer(request, routed, connection);
        boolean isAdmitted = admit(transfer);
        connection.closed().thenRun(() -> remove(transfer));
        connection.switchTo(transfer);
        if (isAdmitted) {
            transfer.open();
        } else {
            transfer.drop(DropReason.QUEUE_FULL, "too many snapshots are being sent (limit " + MAX_TRANSFERS + ")");
        }
    }

    private static void respond(NodeConnection connection, String error) {
        connection.finish(
                ToNode.newBuilder()
                        .setResult(Result.newBuilder().setError(error))
                        .build(),
                error,
                LINGER);
    }

    private synchronized boolean admit(Transfer transfer) {
        MemberId peer = transfer.snapshot.peer();
        return (transfers.size() < MAX_TRANSFERS
                        || transfers.stream()
                                .noneMatch(other -> other.snapshot.peer().equals(peer)))
                && transfers.add(transfer);
    }

    private synchronized void remove(Transfer transfer) {
        transfers.remove(transfer);
    }

    /** Returns the number of transfers in progress. */
    public synchronized int size() {
        return transfers.size();
    }

    private final class Transfer implements NodeConnection.Exchange {
        private final SendSnapshot request;
        private final RoutedMessage routed;
        private final Envelope snapshot;
        private final NodeConnection connection;

        /** Whether the data stays in memory, because with its MsgSnap it is at most {@link Quota#FREE_BYTES}. */
        private final boolean isSmall;

        private final SnapshotEvents.Sending progress;
        private final AtomicBoolean isWaiting = new AtomicBoolean();
        private final Queue<ToNode> unwritten = new ConcurrentLinkedQueue<>();
        private final AtomicBoolean isComplete = new AtomicBoolean();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        /** Whether the outcome has been counted, or is the transport's to count. */
        private final AtomicBoolean isCounted = new AtomicBoolean();

        /** Set while data is expected. Accessed only by the reading thread. */
        private @Nullable OutgoingData receiving;

        private long receivedBytes;

        Transfer(SendSnapshot request, RoutedMessage routed, NodeConnection connection) {
            this.request = request;
            this.routed = routed;
            this.snapshot = routed.toEnvelope();
            this.connection = connection;
            isSmall = request.hasSize()
                    && Long.compareUnsigned(request.getSize(), Quota.FREE_BYTES) <= 0
                    && request.getSize() + request.getMessage().getRaftpb().size() <= Quota.FREE_BYTES;
            progress = events.begin(snapshot, request.hasSize() ? request.getSize() : -1);
        }

        void open() {
            Optional<PeerException> peerError = transport.peers().snapshotRejection(snapshot.peer(), snapshot.group());
            if (request.getInline()
                    && !snapshot.message().getSnapshot().getData().isEmpty()) {
                drop(DropReason.MALFORMED, "the data is inline, but the message still contains snapshot.data");
                return;
            }
            Optional<String> error = outgoing.admitSnapshot(routed);
            if (error.isPresent()) {
                // The interceptor counts its own drops.
                complete(error.get());
            } else if (peerError.isPresent()) {
                drop(DropReason.UNREACHABLE, Failures.brief(peerError.get()));
            } else {
                try {
                    receiving = isSmall ? new OutgoingData.InMemory(ended) : newFile();
                    report(ToNode.newBuilder().setReady(Ready.getDefaultInstance()));
                } catch (IOException e) {
                    cannotStore(e);
                }
            }
        }

        private OutgoingData newFile() throws IOException {
            StagedSnapshot staged = directory.stage();
            try {
                staged.create(request.getSize());
            } finally {
                // Register the deletion after the creation, because it runs at once if the transfer has ended.
                ended.thenRun(staged::abandon).thenRunAsync(staged::discard, disk);
            }
            return new OutgoingData.InFile(staged);
        }

        private void cannotStore(IOException cause) {
            drop(
                    DropReason.REJECTED,
                    "cannot store the snapshot in --snapshot-dir: "
                            + (cause instanceof RejectedException
                                    ? cause.getMessage() + "; free disk space or raise --max-snapshot-dir-bytes"
                                    : Failures.brief(cause)));
        }

        @Override
        public Executor executor() {
            return disk;
        }

        @Override
        public boolean blocks() {
            return true;
        }

        @Override
        public boolean expectsChunks() {
            return receiving != null;
        }

        @Override
        public long expectedDataBytes() {
            return receiving == null ? 0 : request.hasSize() ? request.getSize() : Long.MAX_VALUE;
        }

        @Override
        public void onChunk(ByteBuffer data) {
            receivedBytes += data.remaining();
            if (request.hasSize() && Long.compareUnsigned(receivedBytes, request.getSize()) > 0) {
                drop(DropReason.MALFORMED, "the data exceeds the " + request.getSize() + " bytes that were announced");
                return;
            }
            try {
                Objects.requireNonNull(receiving).append(data);
            } catch (IOException e) {
                cannotStore(e);
            }
        }

        @Override
        public void onFrame(FromNode frame) throws ProtocolException {
            OutgoingData staged = receiving;
            if (staged != null && frame.hasEnd()) {
                receiving = null;
                try {
                    send(staged, staged.source());
                } catch (IOException e) {
                    cannotStore(e);
                }
            } else if (!frame.hasPing() && frame.getFrameCase() != FromNode.FrameCase.FRAME_NOT_SET) {
                throw NodeConnection.unexpected(frame, staged == null ? "no frame after the end" : "chunk or end");
            }
        }

        @Override
        public NodeConnection.@Nullable Output poll() {
            ToNode frame = unwritten.poll();
            return frame == null ? null : out -> ToNodeEncoder.put(out, frame);
        }

        private void report(ToNode.Builder progress) {
            if (request.getReportProgress()) {
                unwritten.add(progress.build());
                connection.signal();
            }
        }

        @Override
        public void onSkipped(FromNodeDecoder.Skipped frame) {
            drop(frame.reason(), frame.error());
        }

        private void send(OutgoingData staged, SnapshotSource data) {
            if (request.hasSize() && data.size() != request.getSize()) {
                drop(
                        DropReason.MALFORMED,
                        "the data has " + data.size() + " bytes, but " + request.getSize() + " were announced");
                return;
            }
            progress.setTotal(data.size());
            isCounted.set(true);
            transport
                    .peers()
                    .sendSnapshot(snapshot, data, request.getInline(), now -> onProgress(staged, now))
                    .whenComplete((done, failure) -> complete(failure == null ? "" : Failures.brief(failure)));
        }

        private void onProgress(OutgoingData staged, SnapshotProgress now) {
            progress.update(now);
            if (now.state() == SnapshotProgress.State.WAITING && isWaiting.compareAndSet(false, true)) {
                // The data is no longer needed, and a slow node must not use up the space of other groups.
                disk.execute(staged::discard);
                report(ToNode.newBuilder().setWaiting(Waiting.getDefaultInstance()));
            }
        }

        /** Cancels the transfer. Abandoning the data stops the upload. */
        @Override
        public void onEnd(String reason) {
            drop(DropReason.CLOSED, "the transfer was canceled: " + reason);
        }

        void drop(DropReason reason, String error) {
            if (!isComplete.get() && isCounted.compareAndSet(false, true)) {
                unsent.accept(reason);
            }
            complete(error);
        }

        /** @param error the cause of the failure, or the empty string */
        private void complete(String error) {
            if (isComplete.compareAndSet(false, true)) {
                ended.complete(null);
                progress.end(error);
                respond(connection, error);
            }
        }
    }
}
