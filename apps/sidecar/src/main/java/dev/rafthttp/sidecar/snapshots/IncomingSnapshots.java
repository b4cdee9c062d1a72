package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.sidecar.messages.ReceivedSnapshot;
import dev.rafthttp.spi.InlineSnapshotReceiver;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Delivers snapshot data from peers to the node, either inside the MsgSnap or as a stored file. Thread-safe. */
public final class IncomingSnapshots implements InlineSnapshotReceiver {
    private final ReceivedSnapshots store;
    private final Supplier<Node> node;

    /** The recipient of the snapshots. */
    public interface Node {
        /** Returns whether the node asked for snapshot data to be embedded in the MsgSnap. */
        boolean inlinesData();

        /** Returns a stage that completes when the message has been delivered to the node. */
        CompletionStage<Void> deliver(ReceivedSnapshot snapshot);
    }

    public IncomingSnapshots(ReceivedSnapshots store, Supplier<Node> node) {
        this.store = store;
        this.node = node;
    }

    @Override
    public CompletionStage<Void> receiveInline(Envelope snapshot, Path data) throws IOException {
        return node.get().deliver(ReceivedSnapshot.withInlineData(snapshot, FileChannel.open(data)));
    }

    /**
     * Delivers the snapshot directly to the node. The {@code raft} callback is bypassed, because it cannot indicate
     * that the data is in a file.
     */
    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        if (node.get().inlinesData()
                && snapshot.message().getSnapshot().getData().isEmpty()) {
            return receiveInline(snapshot, data);
        }
        long bytes = Files.size(data);
        return store.receive(
                snapshot, data, stored -> node.get().deliver(ReceivedSnapshot.withSeparateData(stored, bytes)));
    }

    @Override
    public Path directory() {
        return store.directory();
    }

    @Override
    public long freeBytes() throws IOException {
        return store.freeBytes();
    }

    @Override
    public void reclaimSpace(long neededBytes) throws IOException {
        store.reclaimSpace(neededBytes);
    }

    @Override
    public void admit(MemberId sender, long partialBytes) throws IOException {
        store.admit(sender, partialBytes);
    }
}
