package dev.rafthttp.sidecar;

import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.sidecar.session.Incoming;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.InlineSnapshotReceiver;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Offers the snapshot files that the transport has received to the node. The transport deletes each file when the node
 * has accepted or rejected it. Thread-safe.
 *
 * @param store provides the directory and its quota
 */
record IncomingSnapshots(FileSnapshotStore store, Supplier<Incoming> node) implements InlineSnapshotReceiver {
    @Override
    public CompletionStage<Void> receiveInline(Envelope snapshot, Path data) throws IOException {
        return node.get().offer(snapshot, SnapshotSource.of(FileChannel.open(data)), true);
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        return node.get().offer(snapshot, SnapshotSource.of(FileChannel.open(data)), false);
    }

    @Override
    public Path directory() {
        return store.directory();
    }

    @Override
    public long freeBytes() throws IOException {
        return store.freeBytes();
    }
}
