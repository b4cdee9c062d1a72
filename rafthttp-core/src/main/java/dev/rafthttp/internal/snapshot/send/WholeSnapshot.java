package dev.rafthttp.internal.snapshot.send;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Puts inline data back into its MsgSnap and queues that, for a peer that accepts no upload of inline data. The delivery
 * counts and reports the message until it is queued, and the lane from then on. Thread-safe.
 */
final class WholeSnapshot implements SnapshotTransfer {
    private final PeerEnvironment environment;
    private final Peer peer;
    private final Envelope snapshot;
    private final SourceReader data;
    private final SnapshotDelivery delivery;
    private final SnapshotResult result;

    /** @param snapshot the message without its data */
    WholeSnapshot(
            PeerEnvironment environment,
            Peer peer,
            Envelope snapshot,
            SourceReader data,
            SnapshotDelivery delivery,
            Consumer<SnapshotProgress> onProgress) {
        this.environment = environment;
        this.peer = peer;
        this.snapshot = snapshot;
        this.data = data;
        this.delivery = delivery;
        result = new SnapshotResult(onProgress, new CompletableFuture<>());
    }

    @Override
    public CompletionStage<Void> send() {
        long bytes = data.size() + snapshot.message().getSerializedSize();
        int limit = environment.config().maxMessageBytes();
        if (bytes > limit) {
            drop(
                    DropReason.TOO_LARGE,
                    new FrameTooLargeException("MsgSnap of " + bytes + " bytes exceeds the limit of " + limit
                            + " bytes for a peer that is not a sidecar; send the data separately"));
        } else {
            data.execute(this::enqueue);
        }
        return result.outcome();
    }

    private void enqueue() throws IOException {
        Message.Builder message = snapshot.message().toBuilder();
        // The queue charges for the message once it is loaded.
        try (Quota.Charge charge = environment.memory().snapshots().open()) {
            charge.reserve(data.size());
            ByteBuffer all = ByteBuffer.allocate((int) data.size());
            long position = 0;
            for (ByteBuffer piece : Buffers.split(all)) {
                data.readFully(position, piece);
                position += piece.limit();
            }
            if (position > 0) {
                message.getSnapshotBuilder().setData(UnsafeByteOperations.unsafeWrap(all.array()));
            }
        } catch (MemoryLimitException e) {
            drop(DropReason.MEMORY_LIMIT, e);
        }
        if (delivery.withdraw()) {
            peer.send(new Envelope(snapshot.peer(), snapshot.group(), message.build()), result);
        }
    }

    private void drop(DropReason reason, RaftTransportException cause) {
        delivery.dropped(reason, cause);
        result.outcome().completeExceptionally(cause);
    }

    @Override
    public void end(RaftTransportException cause) {
        delivery.failed(cause);
        result.outcome().completeExceptionally(cause);
    }
}
