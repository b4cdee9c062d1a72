package dev.rafthttp.sidecarclient;

import static dev.rafthttp.session.ToNode.FrameCase.CHUNK;
import static dev.rafthttp.session.ToNode.FrameCase.END;
import static dev.rafthttp.session.ToNode.FrameCase.READY;
import static dev.rafthttp.session.ToNode.FrameCase.RESULT;
import static dev.rafthttp.session.ToNode.FrameCase.WAITING;
import static dev.rafthttp.sidecarclient.internal.Connection.CHUNK_BYTES;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.internal.snapshot.send.GuardedSource;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FetchSnapshot;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecarclient.internal.Connection;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and fetches snapshots. Thread-safe.
 *
 * <p>A transfer is an {@linkplain ClientSession#newOperation operation} with its own connection and threads. Whatever
 * completes the operation (the result, a failure, a cancellation or the end of the session) closes the connection, and
 * thereby releases the threads.
 */
@SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
final class Snapshots {
    /** Further snapshots to a member wait, without a thread; see rule 8 of the session protocol. */
    private static final int MAX_TRANSFERS_PER_MEMBER = 32;

    /** Further offers are ignored. A sidecar has at most 256 on offer, and one more for each of 256 peers. */
    private static final int MAX_FETCHES = 512;

    /** The limit for data that is put into a message. Protobuf cannot represent 2 GiB. */
    private static final long MAX_IN_MEMORY_BYTES =
            Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 2);

    private final RateLimitedLogger sendLog = new RateLimitedLogger(SidecarClient.class);
    private final RateLimitedLogger fetchLog = new RateLimitedLogger(SidecarClient.class);
    private final Semaphore fetches = new Semaphore(MAX_FETCHES);
    private final ClientSession.Context context;
    private final @Nullable SnapshotHandler handler;
    private final @Nullable StagingDirectory directory;

    /** A future for each outbound snapshot, which completes when its result has been reported. */
    private final Set<CompletableFuture<Void>> unreported = ConcurrentHashMap.newKeySet();

    /** For each member, a future per unfinished transfer, oldest first. It completes when the transfer may start. */
    @GuardedBy("this") private final Map<MemberId, Set<CompletableFuture<Void>>> turns = new HashMap<>();

    Snapshots(ClientSession.Context context, @Nullable SnapshotHandler handler, @Nullable SnapshotReceiver receiver) {
        this.context = context;
        this.handler = handler;
        this.directory = receiver == null ? null : new StagingDirectory(receiver);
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

    /** Returns a future that completes when the snapshots that are now in progress have been reported. */
    CompletableFuture<Void> allReported() {
        return CompletableFuture.allOf(unreported.toArray(CompletableFuture<?>[]::new));
    }

    /** Sends a MsgSnap that contains its data. */
    void sendInline(@Nullable ClientSession session, Envelope snapshot) {
        ByteString data = snapshot.message().getSnapshot().getData();
        send(session, snapshot, SnapshotSource.of(data), true);
    }

    /** @param session the current session, or null to fail the snapshot */
    CompletableFuture<Void> send(
            @Nullable ClientSession session, Envelope snapshot, SnapshotSource source, boolean inline) {
        GuardedSource data = new GuardedSource(source);
        Connection connection = Connection.forTransfer(context.endpoint());
        CompletableFuture<Void> transfer = session == null
                ? CompletableFuture.failedFuture(new IOException("not connected to the sidecar"))
                : session.newOperation();
        CompletableFuture<Void> turn = new CompletableFuture<>();
        updateTurns(snapshot.peer(), queue -> queue.add(turn));
        CompletableFuture<Void> result = new CompletableFuture<>();
        result.whenComplete((done, failure) -> transfer.cancel(false));
        long size = prepare(data, transfer);
        CompletableFuture<Void> reported = new CompletableFuture<>();
        unreported.add(reported);
        transfer.whenCompleteAsync(
                (done, failure) -> {
                    connection.close();
                    updateTurns(snapshot.peer(), queue -> queue.remove(turn));
                    data.close();
                    report(
                            snapshot,
                            failure == null ? null : new SnapshotFailedException(snapshot.peer(), failure),
                            result);
                    context.reports().execute(() -> {
                        unreported.remove(reported);
                        reported.complete(null);
                    });
                },
                context.threads());
        if (session != null) {
            // Otherwise, the snapshot could overtake the membership that adds its recipient.
            CompletableFuture<?> membership = session.lastMembershipResult();
            ClientSession.Task exchange = () -> {
                SendSnapshot.Builder request = SendSnapshot.newBuilder()
                        .setSession(session.welcome().getSession())
                        .setMessage(ClientSession.encode(inline ? withData(snapshot, ByteString.EMPTY) : snapshot))
                        .setInline(inline)
                        .setReportProgress(true);
                if (size >= 0) {
                    request.setSize(size);
                }
                membership.join();
                connection.open();
                connection.writeAndFlush(FromNode.newBuilder().setSendSnapshot(request));
                ToNode response = session.read(connection, READY, RESULT);
                if (!response.hasResult()) {
                    // A second thread writes the data, because a failure may be reported before its end.
                    start(session, transfer, () -> upload(data, size, connection, transfer));
                    response = session.read(connection, WAITING, RESULT);
                }
                if (response.hasWaiting()) {
                    updateTurns(snapshot.peer(), queue -> queue.remove(turn));
                    response = session.read(connection, RESULT);
                }
                String error = response.getResult().getError();
                Stages.complete(transfer, error.isEmpty() ? null : new IOException(error));
            };
            turn.thenRun(() -> start(session, transfer, exchange));
        }
        return result;
    }

    /** Lets the source cancel the transfer, and returns its size. Fails the transfer if the source throws. */
    private static long prepare(GuardedSource data, CompletableFuture<Void> transfer) {
        try {
            long size = data.size();
            data.cancelWith(() -> transfer.cancel(false));
            return size;
        } catch (IOException e) {
            transfer.completeExceptionally(e);
            return -1;
        }
    }

    private synchronized void updateTurns(MemberId member, Consumer<Set<CompletableFuture<Void>>> change) {
        Set<CompletableFuture<Void>> queue = turns.computeIfAbsent(member, id -> new LinkedHashSet<>());
        change.accept(queue);
        queue.stream().limit(MAX_TRANSFERS_PER_MEMBER).forEach(turn -> turn.complete(null));
    }

    private void report(Envelope snapshot, @Nullable SnapshotFailedException failure, CompletableFuture<Void> result) {
        if (failure != null) {
            sendLog.warn("{}", failure.getMessage());
        }
        SnapshotStatus status = failure == null ? SnapshotStatus.FINISH : SnapshotStatus.FAILURE;
        context.reports().toRaft(raft -> raft.snapshot(snapshot, status));
        context.reports().execute(() -> Stages.complete(result, failure));
    }

    private static void upload(GuardedSource data, long size, Connection connection, CompletableFuture<Void> transfer)
            throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(size > 0 && size < CHUNK_BYTES ? (int) size : CHUNK_BYTES);
        long position = 0;
        while (!transfer.isDone()) {
            int count = data.read(position, buffer.clear());
            if (count < 0) {
                connection.writeAndFlush(FromNode.newBuilder().setEnd(End.getDefaultInstance()));
                return;
            } else {
                ByteString chunk = UnsafeByteOperations.unsafeWrap(buffer.array(), 0, count);
                connection.writeAndFlush(FromNode.newBuilder().setChunk(chunk));
                position += count;
            }
        }
    }

    /** Fetches an offered snapshot in the background, and passes it to Raft. */
    void fetch(ClientSession session, SnapshotOffer offer) throws IOException {
        MemberId sender = ClientSession.sender(offer.getMessage());
        if (!fetches.tryAcquire()) {
            fetchLog.warn("ignored a snapshot from member {}: {} are being received", sender, MAX_FETCHES);
            return;
        }
        Connection connection = Connection.forTransfer(context.endpoint());
        CompletableFuture<Void> transfer = session.newOperation();
        transfer.whenComplete((done, failure) -> {
            connection.close();
            fetches.release();
            if (failure != null) {
                fetchLog.warn("failed to receive a snapshot from member {}: {}", sender, Failures.brief(failure));
            }
        });
        start(session, transfer, () -> {
            connection.open();
            connection.writeAndFlush(FromNode.newBuilder()
                    .setFetchSnapshot(FetchSnapshot.newBuilder()
                            .setSession(session.welcome().getSession())
                            .setId(offer.getId())));
            Chunks data = new Chunks(session, connection, ClientSession.atMost(offer.getSize(), Long.MAX_VALUE));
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

    private CompletionStage<Void> receive(ClientSession session, SnapshotOffer offer, Chunks data) throws Exception {
        Envelope snapshot = ClientSession.decode(offer.getMessage());
        if (context.members().isFromRemoved(snapshot)) {
            throw new IOException("member " + snapshot.peer() + " has been removed");
        }
        Envelope received;
        if (directory != null && !offer.getInline()) {
            return store(
                    directory.stage(), snapshot, data, stored -> session.inbox().deliverSnapshot(stored, false));
        } else if (handler != null && !offer.getInline()) {
            received = handler.receive(snapshot, data, data.size);
            Interrupts.clear();
        } else if (data.size == 0) {
            received = snapshot;
        } else if (!snapshot.message().getSnapshot().getData().isEmpty()) {
            throw new IOException(
                    "the snapshot has separate data as well as snapshot.data; set a SnapshotReceiver or SnapshotHandler");
        } else if (data.size > MAX_IN_MEMORY_BYTES) {
            throw new IOException(
                    "snapshot data of " + data.size + " bytes exceeds the in-memory limit of "
                            + MAX_IN_MEMORY_BYTES
                            + " bytes; increase the node's heap, or send it with sendSnapshot to a SnapshotReceiver or SnapshotHandler");
        } else {
            received = withData(snapshot, data.readAll());
        }
        data.transferTo(OutputStream.nullOutputStream());
        return session.inbox().deliverSnapshot(received, offer.getInline());
    }

    /** Writes the data to a synced file, and passes that to the node's {@link SnapshotReceiver}. */
    private CompletionStage<Void> store(StagedSnapshot file, Envelope snapshot, Chunks data, RaftCallback raft)
            throws IOException {
        try {
            file.write(data, data.size, context.threads());
            return file.passToReceiver(snapshot, raft)
                    .whenCompleteAsync((done, failure) -> file.discard(), context.threads());
        } catch (Throwable e) {
            file.discard();
            throw e;
        }
    }

    private static Envelope withData(Envelope snapshot, ByteString data) {
        Message.Builder message = snapshot.message().toBuilder();
        if (!data.isEmpty()) {
            message.getSnapshotBuilder().setData(data);
        } else if (!message.getSnapshot().getData().isEmpty()) {
            message.getSnapshotBuilder().clearData();
        }
        return new Envelope(snapshot.peer(), snapshot.group(), message.build());
    }

    private void start(ClientSession session, CompletableFuture<Void> transfer, ClientSession.Task task) {
        if (transfer.isDone()) {
            return;
        }
        context.threads().execute(() -> {
            try {
                task.run();
            } catch (Throwable e) {
                session.checkSuspension();
                transfer.completeExceptionally(Failures.cause(e));
            }
        });
    }

    /** The data of a fetched snapshot. Only the sidecar's End frame after the offered size ends the stream. */
    private static final class Chunks extends Connection.BulkInputStream {
        private final ClientSession session;
        private final Connection connection;
        private final long size;
        private long received;
        private InputStream chunk = InputStream.nullInputStream();
        private boolean isAtEnd;

        /** Repeated by later reads, in case a handler ignores it. */
        private @Nullable IOException failure;

        Chunks(ClientSession session, Connection connection, long size) {
            this.session = session;
            this.connection = connection;
            this.size = size;
        }

        private ByteString next() throws IOException {
            if (failure != null) {
                throw failure;
            }
            try {
                ToNode frame = session.read(connection, CHUNK, END);
                received += frame.getChunk().size();
                if (received > size) {
                    throw new ProtocolException("snapshot data exceeds the offered size of " + size + " bytes");
                } else if (frame.hasEnd() && received < size) {
                    throw new ProtocolException("snapshot data ended after " + received + " of " + size + " bytes");
                }
                isAtEnd = frame.hasEnd();
                return frame.getChunk();
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }

        /** Returns all data, without copying the chunks. */
        ByteString readAll() throws IOException {
            List<ByteString> chunks = new ArrayList<>();
            while (!isAtEnd) {
                ByteString next = next();
                if (!next.isEmpty()) {
                    chunks.add(next);
                }
            }
            return ByteString.copyFrom(chunks);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            while (chunk.available() == 0 && !isAtEnd) {
                chunk = next().newInput();
            }
            return chunk.read(bytes, offset, length);
        }

        /** Writes whole chunks. The inherited method, which {@code Files.copy} calls, moves 8 KiB at a time. */
        @Override
        public long transferTo(OutputStream target) throws IOException {
            long count = 0;
            while (chunk.available() > 0 || !isAtEnd) {
                count += chunk.transferTo(target);
                chunk = isAtEnd ? InputStream.nullInputStream() : next().newInput();
            }
            return count;
        }
    }

    /**
     * Snapshot data that can be read only once. That is enough here, because the sidecar stores it before uploading.
     *
     * @param size in bytes, or -1 if unknown
     */
    record StreamSource(InputStream data, long size) implements SnapshotSource {

        @Override
        public int read(long position, ByteBuffer target) throws IOException {
            int count = data.read(target.array(), target.arrayOffset() + target.position(), target.remaining());
            target.position(target.position() + Math.max(0, count));
            return count;
        }

        @Override
        public void close() throws IOException {
            data.close();
        }
    }
}
