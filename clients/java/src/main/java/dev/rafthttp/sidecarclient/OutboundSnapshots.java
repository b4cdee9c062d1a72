package dev.rafthttp.sidecarclient;

import static dev.rafthttp.session.ToNode.FrameCase.READY;
import static dev.rafthttp.session.ToNode.FrameCase.RESULT;
import static dev.rafthttp.session.ToNode.FrameCase.WAITING;
import static dev.rafthttp.sidecarclient.internal.Connection.CHUNK_BYTES;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.snapshot.send.GuardedSource;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecarclient.internal.Connection;
import dev.rafthttp.sidecarclient.internal.Frames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends snapshots, and reports their results. Thread-safe.
 *
 * <p>A transfer is an {@linkplain ClientSession#newOperation operation} with its own connection and threads. Whatever
 * completes the operation (the result, a failure, a cancellation or the end of the session) closes the connection, and
 * thereby releases the threads.
 */
@SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
final class OutboundSnapshots {
    /** Further snapshots to a member wait, without a thread; see rule 8 of the session protocol. */
    private static final int MAX_TRANSFERS_PER_MEMBER = 32;

    private final RateLimitedLogger log = new RateLimitedLogger(SidecarClient.class);
    private final ClientSession.Context context;

    /** A future for each outbound snapshot, which completes when its result has been reported. */
    private final Set<CompletableFuture<Void>> unreported = ConcurrentHashMap.newKeySet();

    /** For each member, a future per unfinished transfer, oldest first. It completes when the transfer may start. */
    @GuardedBy("this") private final Map<MemberId, Set<CompletableFuture<Void>>> slots = new HashMap<>();

    OutboundSnapshots(ClientSession.Context context) {
        this.context = context;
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
        Connection connection = Connection.forTransfer(context.endpoint(), context::goodbye);
        CompletableFuture<Void> transfer = session == null
                ? CompletableFuture.failedFuture(new IOException("not connected to the sidecar"))
                : session.newOperation();
        CompletableFuture<Void> slot = new CompletableFuture<>();
        updateSlots(snapshot.peer(), queue -> queue.add(slot));
        CompletableFuture<Void> result = new CompletableFuture<>();
        result.whenComplete((done, failure) -> transfer.cancel(false));
        long size = prepare(data, transfer);
        CompletableFuture<Void> reported = new CompletableFuture<>();
        unreported.add(reported);
        transfer.whenCompleteAsync(
                (done, failure) -> {
                    connection.close();
                    updateSlots(snapshot.peer(), queue -> queue.remove(slot));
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
                Message message = inline ? Frames.withData(snapshot.message(), ByteString.EMPTY) : snapshot.message();
                SendSnapshot.Builder request = SendSnapshot.newBuilder()
                        .setSession(session.welcome().getSession())
                        .setMessage(Frames.encode(new Envelope(snapshot.peer(), snapshot.group(), message)))
                        .setInline(inline)
                        .setReportProgress(true);
                if (size >= 0) {
                    request.setSize(size);
                }
                membership.join();
                connection.open();
                connection.writeAndFlush(FromNode.newBuilder().setSendSnapshot(request));
                ToNode response = connection.expect(READY, RESULT);
                if (!response.hasResult()) {
                    // A second thread writes the data, because a failure may be reported before its end.
                    session.start(transfer, () -> upload(data, size, connection, transfer));
                    response = connection.expect(WAITING, RESULT);
                }
                if (response.hasWaiting()) {
                    updateSlots(snapshot.peer(), queue -> queue.remove(slot));
                    response = connection.expect(RESULT);
                }
                String error = response.getResult().getError();
                Stages.complete(transfer, error.isEmpty() ? null : new IOException(error));
            };
            slot.thenRun(() -> session.start(transfer, exchange));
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

    private synchronized void updateSlots(MemberId member, Consumer<Set<CompletableFuture<Void>>> change) {
        Set<CompletableFuture<Void>> queue = slots.computeIfAbsent(member, id -> new LinkedHashSet<>());
        change.accept(queue);
        queue.stream().limit(MAX_TRANSFERS_PER_MEMBER).forEach(slot -> slot.complete(null));
    }

    private void report(Envelope snapshot, @Nullable SnapshotFailedException failure, CompletableFuture<Void> result) {
        if (failure != null) {
            log.warn("{}", failure.getMessage());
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
}
